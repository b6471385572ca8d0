package recovery

import (
	"bytes"
	"fmt"
	"slices"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/cose"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
)

// Offer is what a service with a new key shows.
type Offer struct {
	Key string
	// Messages has the members' and hosts' signed statements; see succession.ParseList.
	Messages [][]byte
	// Keepers has what the members' keepers have reported to this service.
	Keepers []delegation.Keeper
	// Proposals has the state of each proposal that the node lists, by ID. It is nil if the node does not say.
	Proposals map[string]tables.ProposalState
	// JoinPolicy is that of a service which is not open yet, or nil.
	JoinPolicy *attest.Policy
	// Holders is nil if the node does not list them, or the member knows no removal.
	Holders *holders.List
	// IsOpen says that the service shows an anchor.
	IsOpen bool

	hasStatement bool
	recoveries   []founded // that have led to Key, newest first
	marks        [][]byte  // those of Messages that may be a CopyMark
}

// founded is one recovery.
type founded struct {
	row *tables.Founding
	*founding.Checked
}

// NewOffer reads the response to GET /node/founding?earlier=true.
func NewOffer(key string, answer *founding.Answer, messages [][]byte) *Offer {
	earlier := answer.Earlier[max(0, len(answer.Earlier)-founding.EarlierMax):]
	made := map[string]founded{}
	for _, row := range append(slices.Clone(earlier), answer.Current) {
		if row == nil {
			continue
		}
		s, err := founding.Parse(row.Statement)
		if err == nil && s.Kind == founding.Recovery && s.Previous != nil {
			made[s.ServiceKey] = founded{row, &founding.Checked{Statement: *s, Digest: founding.Digest(row.Statement)}}
		}
	}
	offer := &Offer{Key: key, Messages: messages, IsOpen: answer.Anchor != nil, hasStatement: answer.Current != nil}
	offer.marks = slices.DeleteFunc(slices.Clone(messages), func(message []byte) bool {
		return !bytes.Contains(message, []byte(`copy"`))
	})
	passed := map[string]bool{key: true} // statements may form a circle
	for r := made[key]; r.row != nil && !passed[r.Previous.ServiceKey]; r = made[r.Previous.ServiceKey] {
		passed[r.Previous.ServiceKey] = true
		offer.recoveries = append(offer.recoveries, r)
	}
	return offer
}

// HasStatement reports whether the node shows a founding statement of any kind. A node of CCF shows none.
func (o *Offer) HasStatement() bool { return o.hasStatement }

// Path returns the keys that the service claims to have had before, newest first.
func (o *Offer) Path() []string {
	var keys []string
	for _, r := range o.recoveries {
		keys = append(keys, r.Previous.ServiceKey)
	}
	return keys
}

// Has reports whether the service claims to have a key, or to have had it.
func (o *Offer) Has(key string) bool { return key == o.Key || slices.Contains(o.Path(), key) }

// IsOnHardware reports whether the newest recovery claims to run on hardware.
func (o *Offer) IsOnHardware() bool {
	return len(o.recoveries) > 0 && o.recoveries[0].row.Evidence.OnHardware()
}

// Ledger describes the ledger that the newest recovery claims to have read. It is nil without a recovery.
func (o *Offer) Ledger() *founding.Previous {
	if len(o.recoveries) == 0 {
		return nil
	}
	return o.recoveries[0].Previous
}

// keepersOf returns the keepers of some members.
func (o *Offer) keepersOf(members []synod.MemberID) []delegation.Keeper {
	return slices.DeleteFunc(slices.Clone(o.Keepers), func(k delegation.Keeper) bool {
		return k.State == delegation.None || !slices.Contains(members, k.Member)
	})
}

// since returns the recoveries after a key, newest first. There are none if the history lacks the key.
func (o *Offer) since(key string) []founded {
	return o.recoveries[:1+slices.Index(o.Path(), key)]
}

// CopyMark returns a member's statement that a service is a copy, as the payload for client.Member.SubmitSuccession.
//
// The mark precedes the opening in the copy's ledger. So a host cannot cut it off and keep what was tried out there.
func CopyMark(key string) []byte {
	return fmt.Appendf(nil, `{"version":1,"kind":"copy","service_key":%q}`, key)
}

// IsMarkedAsCopy reports whether the ledger has a CopyMark for a key.
func (o *Offer) IsMarkedAsCopy(key string) bool {
	return slices.ContainsFunc(o.marks, func(message []byte) bool { return IsCopyMark(message, key) })
}

// IsCopyMark verifies no signature: nodes store only members' statements, and a mark can only add a doubt.
func IsCopyMark(message []byte, key string) bool {
	m, err := cose.Parse(message)
	return err == nil && bytes.Equal(m.Payload, CopyMark(key))
}
