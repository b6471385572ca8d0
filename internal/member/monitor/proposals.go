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

// findProposals finds the proposals that have changed the rules since before. No alert depends on its success.
func (s *service) findProposals(ctx context.Context, cl *client.Client, before *baseline, now *observation) {
	now.proposals = map[synod.SeqNo]string{}
	names := []string{tables.Proposals, tables.ProposalsInfo}
	var last synod.SeqNo
	for _, r := range rules {
		seqno := now.lastWrite(r.group)
		if !now.votes.Cover(r.group, seqno) && seqno > before.Anchor.Committed.SeqNo && r.digest(before.Anchor.Tables) != r.digest(now.Anchor.Tables) {
			now.proposals[seqno] = ""
			last = max(last, seqno)
			names = slices.AppendSeq(names, maps.Keys(now.watch.Written[r.group])) // not every write has a proposal
		}
	}
	if last == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	reasons := map[string]reason.Reason{}
	err := changes.Read(ctx, cl, names, before.Anchor.Committed, last, func(seqno synod.SeqNo, change client.Change) error {
		var decoded proposals.Transaction
		for _, w := range change.Writes {
			if !w.Deleted {
				decoded.AddReadable(w.Map, w.Key, w.Value)
			}
		}
		// A node soon forgets the body of a closed proposal, so its reason is taken from the feed.
		for id, body := range decoded.Bodies {
			if len(reasons) < reasonsMax {
				reasons[id] = reason.Of(body)
			}
		}
		if _, wanted := now.proposals[seqno]; wanted {
			now.proposals[seqno] = acceptedIn(ctx, cl, &decoded, reasons)
		}
		return nil
	})
	if err != nil {
		now.proposals[last] = ". The node does not show its proposal"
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
