package historical

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// Anybody may ask for ballots, and proofs wait meanwhile. So a page ends when it has read or found so many bytes.
const (
	ballotsReadMax  = 32 << 20
	ballotsFoundMax = 4 << 20
)

// Ballots returns a page of the writes of governance after one committed transaction, and up to another. It needs no
// ledger secret, and so authenticates nothing. The error wraps app.ErrNotYet if the node is behind, is busy, or lacks a file.
func (h *History) Ballots(ctx context.Context, after, to synod.SeqNo) (*founding.Ballots, error) {
	_, err := h.headFrom(ctx, to)
	if err != nil {
		return nil, err
	}
	turn := subtrees{h: h}
	defer turn.release()
	err = turn.waitForTurn(ctx)
	if err != nil {
		return nil, err
	}
	page := &founding.Ballots{Transactions: []founding.Transaction{}, UpTo: after}
	var listed []synod.SeqNo // the next transactions of governance, if the list has them
	for read, found := 0, 0; page.UpTo < to && read < ballotsReadMax && found < ballotsFoundMax; {
		if len(listed) == 0 {
			listed = h.skipToBallots(ctx, page, to)
		}
		last := to
		if len(listed) > 0 {
			page.UpTo = listed[0] - 1
			last = listed[0]
			listed = listed[1:]
		}
		if page.UpTo == to {
			break
		}
		r, err := h.remaining(page.UpTo+1, last)
		if errors.Is(err, ledger.ErrNotFound) {
			err = laterError(fmt.Sprintf("this node lacks the ledger file with entry %d", page.UpTo+1))
		}
		if err != nil {
			return nil, err
		}
		for _, e := range r.entries {
			writes := writesOfGovernance(e)
			if writes != nil {
				page.Transactions = append(page.Transactions, founding.Transaction{SeqNo: e.TxID.SeqNo, Writes: writes})
				found += len(e.PublicMaps)
			}
			read += len(e.Raw)
		}
		page.UpTo = r.upTo
	}
	return page, nil
}

// skipToBallots returns the next transactions that may have ballots. If the list of governance names none, it moves the page
// behind the part that the list has covered. A forged list can only hide ballots, as the host can anyway.
func (h *History) skipToBallots(ctx context.Context, page *founding.Ballots, to synod.SeqNo) []synod.SeqNo {
	list := h.list.Load()
	if list == nil {
		return nil
	}
	listed, upTo, err := (*list)(ctx, []string{tables.GovPrefix, tables.Foundings}, page.UpTo+1, to)
	if err == nil && len(listed) == 0 {
		page.UpTo = upTo
	}
	return listed
}

// writesOfGovernance leaves out a signed request that has changed nothing else, such as a keeper's report.
func writesOfGovernance(e *ledger.Entry) []founding.Write {
	maps, _ := kv.DecodeDomain(e.PublicMaps, true) // a member notices what is missing
	maps = slices.DeleteFunc(maps, func(m kv.MapWrites) bool { return !founding.IsInBallots(m.Name) })
	if len(maps) == 1 && maps[0].Name == tables.COSEHistory {
		return nil
	}
	var writes []founding.Write
	for _, m := range maps {
		for _, w := range m.Writes {
			writes = append(writes, founding.Write{Map: m.Name, Key: slices.Clone(w.Key), Value: slices.Clone(w.Value)})
		}
		for _, key := range m.Removes {
			writes = append(writes, founding.Write{Map: m.Name, Key: slices.Clone(key), Deleted: true})
		}
	}
	return writes
}
