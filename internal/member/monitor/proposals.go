package monitor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/base/reason"
	"synod/internal/base/words"
	"synod/internal/govwire/proposals"
	"synod/internal/member/changes"
	"synod/internal/store/tables"
)

// reasonsMax bounds the reasons that one poll keeps in memory.
const reasonsMax = 1000

// acceptances reads the proposals that have changed the rules. No alert depends on its success.
type acceptances struct {
	changes.Reader
	last    map[synod.SeqNo]*proposals.Transaction // the last writes to changed rules; nil until they are read
	reasons map[string]reason.Reason               // by proposal
}

// newAcceptances is for the changes since before, which may be nil.
func (now *observation) newAcceptances(before *baseline) *acceptances {
	a := &acceptances{last: map[synod.SeqNo]*proposals.Transaction{}, reasons: map[string]reason.Reason{}}
	a.Tables, a.Visit = []string{tables.Proposals, tables.ProposalsInfo}, a.note
	changed := now.changedGroups(before)
	for _, r := range rules {
		seqno := now.lastWrite(r.group)
		if changed[r.group] && seqno > before.Anchor.Committed.SeqNo {
			a.last[seqno] = nil
			a.Last = max(a.Last, seqno)
			a.Tables = slices.AppendSeq(a.Tables, maps.Keys(now.watch.Written[r.group])) // not every write has a proposal
		}
	}
	return a
}

func (a *acceptances) note(seqno synod.SeqNo, change client.Change) error {
	var decoded proposals.Transaction
	for _, w := range change.Writes {
		if !w.Deleted {
			decoded.AddReadable(w.Map, w.Key, w.Value)
		}
	}
	// A node soon forgets the body of a closed proposal, so its reason is taken from the feed.
	for id, body := range decoded.Bodies {
		if len(a.reasons) < reasonsMax {
			a.reasons[id] = reason.Of(body)
		}
	}
	if _, wanted := a.last[seqno]; wanted {
		a.last[seqno] = &decoded
	}
	return nil
}

// describeProposals sets observation.proposals, for the changes that no verified vote explains.
func (s *service) describeProposals(ctx context.Context, cl *client.Client, now *observation, a *acceptances) {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	now.proposals = map[synod.SeqNo]string{}
	for _, r := range rules {
		seqno := now.lastWrite(r.group)
		switch {
		case now.proposals[seqno] != "" || now.votes.Cover(r.group, seqno):
		case a.last[seqno] != nil:
			now.proposals[seqno] = acceptedIn(ctx, cl, a.last[seqno], a.reasons)
		case a.Err != nil:
			now.proposals[seqno] = ". The node does not show its proposal"
		}
	}
}

// acceptedIn returns the end of an alert's text: the proposal that a transaction has accepted, or "".
func acceptedIn(ctx context.Context, cl *client.Client, decoded *proposals.Transaction, reasons map[string]reason.Reason) string {
	id := decoded.Accepted
	if id == "" {
		return ""
	}
	info := decoded.Infos[id]
	text := ". The node reports proposal " + words.ShortID(id)
	why, known := reasons[id]
	if !known { // proposed before the last poll
		body, err := cl.ProposalActions(ctx, id)
		if err != nil {
			text += "; any reason is in the ledger"
		}
		why = reason.Of(body)
	}
	if !why.IsZero() {
		text += fmt.Sprintf("; its proposer wrote %.600q", why)
	}
	for _, member := range slices.Sorted(maps.Keys(info.Ballots)) {
		if comment := reason.CommentOf(info.Ballots[member]); comment != "" && len(text) < alertTextMax {
			text += fmt.Sprintf("; member %s commented %.200q", words.ShortID(string(member)), comment)
		}
	}
	return text
}
