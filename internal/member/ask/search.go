package ask

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"synod"
	"synod/client"
	"synod/internal/consortium/readers"
	"synod/internal/consortium/tally"
	"synod/internal/store/tables"
)

// newestPart is the number of transactions that a search reads first.
const newestPart = 20_000

// transaction has the writes to the tables of governance.
type transaction struct {
	id     synod.TxID
	writes []readers.Write
}

// EndedProposals returns the proposals that have ended, in that order. A service removes them from its tables, so this
// reads its history. It goes back in parts of growing size, so that the limits cut off the oldest proposals. With an
// error, it returns those of the parts that it has read.
//
// If wanted is not nil, the search ends with the first part that has such a proposal, and the votes of its time.
func EndedProposals(ctx context.Context, c *client.Client, limits Limits, wanted func(*Ended) bool) (found []*Ended, err error) {
	ctx, cancel := context.WithTimeout(ctx, limits.Time)
	defer cancel()
	upTo, err := lastSeqNo(ctx, c)
	if err != nil {
		return nil, err
	}
	var present *tally.Electorate
	if upTo > newestPart {
		present, err = tally.ReadElectorate(ctx, c.Governance)
		if err != nil {
			return nil, err
		}
		upTo, err = lastSeqNo(ctx, c) // the history must show each change up to that state
		if err != nil {
			return nil, err
		}
	}
	var history []transaction
	var read synod.SeqNo
	for {
		size := min(read+newestPart, upTo)
		if limits.Length > 0 {
			size = min(size, limits.Length-read)
		}
		if present == nil {
			size = upTo
		}
		part, err := readPart(ctx, c, upTo-size, upTo, Limits{Time: limits.Time})
		if err != nil {
			return found, err
		}
		history = append(part, history...)
		read += size
		upTo -= size
		if upTo == 0 {
			return replayed(history, nil), nil
		}
		found = replayed(history, present)
		if wanted != nil && slices.ContainsFunc(found, func(p *Ended) bool { return wanted(p) && !p.Outdated }) {
			return found, nil
		}
		if read == limits.Length {
			return found, fmt.Errorf("only the newest %d of %d transactions were read", read, read+upTo)
		}
	}
}

func lastSeqNo(ctx context.Context, c *client.Client) (synod.SeqNo, error) {
	resp, err := c.Get(ctx, "/node/network", new(json.RawMessage))
	if err != nil {
		return 0, err
	}
	return resp.TxID.SeqNo, nil
}

// readPart returns the transactions of governance behind after, up to and including upTo.
func readPart(ctx context.Context, c *client.Client, after, upTo synod.SeqNo, limits Limits) (part []transaction, err error) {
	since, err := txIDOf(ctx, c, after)
	if err != nil {
		return nil, err
	}
	maps := append([]string{tables.Proposals, tables.ProposalsInfo, tables.COSEHistory}, stateTables...)
	err = follow(ctx, c, since, upTo, limits, maps, func(id synod.TxID, writes []readers.Write) bool {
		writes = slices.DeleteFunc(writes, func(w readers.Write) bool { return w.Map == tables.COSESignatures })
		if len(writes) > 0 && id.SeqNo <= upTo {
			part = append(part, transaction{id, writes})
		}
		return true
	})
	return part, err
}

// txIDOf adds the view to the number of a committed transaction, because a feed resumes only behind a whole ID.
func txIDOf(ctx context.Context, c *client.Client, seqno synod.SeqNo) (id synod.TxID, err error) {
	if seqno == 0 {
		return id, nil
	}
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
