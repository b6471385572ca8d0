package ask

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/consortium/tally"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// recentPart is the number of the newest transactions that are read if a node cannot send its whole history.
const recentPart = 100_000

// EndedProposals returns the wanted proposals that have ended, in that order. A service removes them from its tables, so
// this reads its history. If the node cannot send all of that, as with a missing ledger file, EndedProposals returns the
// error together with the proposals of the recent past.
func EndedProposals(ctx context.Context, c *client.Client, wanted func(*Ended) bool) ([]*Ended, error) {
	upTo, err := lastSeqNo(ctx, c)
	if err != nil {
		return nil, err
	}
	whole, cancel := context.WithTimeout(ctx, timeLeft(ctx)/4*3) // the rest is for the recent past
	defer cancel()
	found, err := endedIn(whole, c, part{upTo: upTo}, nil, wanted)
	if err == nil {
		return found, nil
	}
	recent, after := endedRecently(ctx, c, wanted)
	if after == 0 {
		return found, err
	}
	if len(found) > 0 { // these have the members of their time
		recent = slices.DeleteFunc(recent, func(p *Ended) bool { return p.TxID.SeqNo <= found[len(found)-1].TxID.SeqNo })
	}
	return append(found, recent...), fmt.Errorf("%w (the proposals after transaction %d were read)", err, after)
}

// endedRecently returns the proposals that were made after a recent transaction, and that transaction. It is 0 if they
// cannot be read either.
func endedRecently(ctx context.Context, c *client.Client, wanted func(*Ended) bool) (found []*Ended, after synod.SeqNo) {
	var state nodewire.NodeState
	_, stateErr := c.Get(ctx, "/node/state", &state)
	present, presentErr := tally.ReadElectorate(ctx, c.Governance)
	upTo, err := lastSeqNo(ctx, c) // the history must show each change up to the present members
	if cmp.Or(stateErr, presentErr, err) != nil {
		return nil, 0
	}
	after = max(upTo-min(upTo, recentPart), max(state.LedgerFirstSeqno, 1)-1)
	if after == 0 {
		return nil, 0
	}
	since, err := txIDOf(ctx, c, after)
	if err == nil {
		found, err = endedIn(ctx, c, part{since: since, upTo: upTo}, present, wanted)
	}
	if err != nil {
		return nil, 0
	}
	return found, after
}

// endedIn returns the wanted proposals that are made and ended in a part of the history. For present, see newReplay.
func endedIn(ctx context.Context, c *client.Client, p part, present *tally.Electorate, wanted func(*Ended) bool) (found []*Ended, _ error) {
	p.maps = append([]string{tables.Proposals, tables.ProposalsInfo, tables.COSEHistory}, stateTables...)
	r := newReplay(present)
	err := p.follow(ctx, c, func(id synod.TxID, writes []readers.Write) bool {
		for _, ended := range r.add(id, writes) {
			if wanted(ended) {
				found = append(found, ended)
			}
		}
		return true
	})
	for _, ended := range found {
		ended.Outdated = present != nil && ended.TxID.SeqNo <= r.changed
	}
	return found, err
}

func lastSeqNo(ctx context.Context, c *client.Client) (synod.SeqNo, error) {
	resp, err := c.Get(ctx, "/node/network", new(json.RawMessage))
	if err != nil {
		return 0, err
	}
	return resp.TxID.SeqNo, nil
}

// txIDOf adds the view to the number of a committed transaction, because a feed resumes only behind a whole ID.
func txIDOf(ctx context.Context, c *client.Client, seqno synod.SeqNo) (id synod.TxID, err error) {
	var commit struct {
		Views []synod.TxID `json:"view_history"` // the first transaction of each
	}
	_, err = c.Get(ctx, "/node/commit?view_history=true", &commit)
	id.SeqNo = seqno
	for _, first := range commit.Views {
		if first.SeqNo <= seqno {
			id.View = first.View
		}
	}
	return id, err
}
