package readers

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/internal/store/tables"
)

// issue is a set of shares that one transaction has written.
type issue struct {
	At        synod.SeqNo               `json:"at,omitempty"`
	OpensUpTo synod.SeqNo               `json:"opens_up_to,omitempty"` // 0 while its ledger secret is in use
	Threshold int                       `json:"threshold"`
	Holders   map[synod.MemberID]holder `json:"holders"`
}

// holder is a member as it was when it got a share.
type holder struct {
	Key   string `json:"key"`
	Group string `json:"group,omitempty"`
	Owner bool   `json:"owner,omitempty"`
}

func (m member) holder() holder {
	return holder{Key: m.Key, Group: m.Group, Owner: m.Role == tables.RecoveryOwner}
}

func (m member) isActive() bool { return m.Status == tables.MemberActive }

// recovers reports whether a member gets a share if it is active.
func (m member) recovers() bool {
	return m.Status != "" && m.Key != "" && m.Role != tables.RecoveryNonParticipant
}

// covers reports whether each group that can combine the other set can also combine this one.
func (set issue) covers(other issue) bool {
	for id, h := range other.Holders {
		if same, ok := set.Holders[id]; !ok || same != h {
			return false
		}
	}
	return set.Threshold <= other.Threshold
}

// expectedIssue returns the shares that a node would issue now if the selected members were active.
func (r *Record) expectedIssue(selected func(member) bool) issue {
	set := issue{Threshold: r.Threshold, Holders: map[synod.MemberID]holder{}}
	for id, m := range r.Members {
		if m.recovers() && selected(m) {
			set.Holders[id] = m.holder()
		}
	}
	return set
}

// onceActive returns the shares that a node would issue if all members were active. It counts on a rise of the
// threshold only if no participant can get a share without one.
func (r *Record) onceActive() issue {
	set := r.expectedIssue(func(member) bool { return true })
	participants, raising := 0, 0
	for id, h := range set.Holders {
		m := r.Members[id]
		switch {
		case h.Owner:
			continue
		case m.Raises:
			raising++
		case !m.isActive():
			return set
		}
		participants++
	}
	if raising > 0 {
		set.Threshold = max(set.Threshold, tables.FittingThreshold(participants))
	}
	return set
}

func (r *Record) applyNewHolder(w Write) error {
	m, known := r.Members[synod.MemberID(w.Key)]
	if known {
		m.Raises = !w.Deleted
		r.putMember(synod.MemberID(w.Key), m)
	}
	return nil
}

// applySecret ends the reach of all shares so far, if the write introduces a new ledger secret.
func (r *Record) applySecret(w Write) error {
	var link tables.EncryptedPastSecret
	if err := json.Unmarshal(w.Value, &link); err != nil {
		return err
	}
	from := r.UpTo.SeqNo + 1
	if link.NextVersion != nil {
		from = synod.SeqNo(*link.NextVersion)
	}
	if link.PreviousLedgerSecret == nil || from <= r.secretFrom {
		return nil
	}
	r.secretFrom = from
	for i, set := range r.Issues {
		// A recovered service records its secret only when it opens. Shares from after its start are of that secret.
		if set.OpensUpTo == 0 && set.At < from {
			r.Issues[i].OpensUpTo = from - 1
		}
	}
	return nil
}

// applyShares records who gets a share. before has the members as they were before the transaction.
func (r *Record) applyShares(w Write, before map[synod.MemberID]member) error {
	var row tables.RecoveryShares
	if err := json.Unmarshal(w.Value, &row); err != nil {
		return err
	}
	set := issue{At: r.UpTo.SeqNo, Threshold: r.Threshold, Holders: map[synod.MemberID]holder{}}
	for _, id := range slices.Sorted(maps.Keys(row.EncryptedShares)) {
		m := r.Members[id]
		if !m.isActive() || !m.recovers() {
			m = before[id] // a later action of the same proposal has replaced or removed the member
		}
		if !m.isActive() || !m.recovers() {
			r.Doubt(fmt.Sprintf("transaction %s has a share for %.12s, which is not an active member with an encryption key", r.UpTo, string(id)))
		}
		set.Holders[id] = m.holder()
	}
	// The new shares open all that earlier ones do, so a set that they cover tells nothing more.
	r.Issues = append(slices.DeleteFunc(r.Issues, set.covers), set)
	return nil
}
