package retention

import (
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A host could leave a vote out of a pruned file. It cannot add one, because the signatures have every leaf. So the
// number of kept transactions proves that a file is complete, and the primary records it before anything is pruned.

// count is a row of tables.KeptCounts.
type count struct {
	upTo synod.SeqNo
	kept uint64
}

// counter is how far the primary has counted. Committed transactions never change, so it outlasts a failed attempt.
type counter struct {
	count
	ends    []count     // at ends of ledger files; they may not be in the table yet
	ordered synod.SeqNo // the last end before those, if this count has written its row
}

// endsMax is the most rows in one transaction. A first count that is interrupted goes on from the last of them.
const endsMax = 256

// count returns the number of kept transactions up to target.
func (m *Mover) count(ctx context.Context, target synod.SeqNo) (uint64, error) {
	// New nodes check each pruned file by the rows of its ends, so none may be missed. The primary's own disk can lag behind
	// the commit, and only a later entry tells whether a file has ended.
	if m.Ledger.Last() <= target {
		return 0, errors.New("its disk does not have them yet")
	}
	c := &m.counter
	if recorded := m.recordedCount(target); c.upTo < recorded.upTo || c.upTo > target {
		*c = counter{count: recorded}
	}
	for c.upTo < target {
		if err := m.countFile(ctx, target); err != nil {
			return 0, err
		}
		if len(c.ends) < endsMax {
			continue
		}
		if err := m.Transact(c.put); err != nil {
			return 0, err
		}
		c.ends, c.ordered = nil, c.upTo
	}
	return c.kept, nil
}

// countFile counts to the end of the next ledger file, or to target if that comes first.
func (m *Mover) countFile(ctx context.Context, target synod.SeqNo) error {
	c := &m.counter
	end := m.Ledger.EndOfChunk(c.upTo + 1)
	if end == 0 {
		return fmt.Errorf("no ledger file has transaction %d: restore it from another node or a backup", c.upTo+1)
	}
	to := min(end, target)
	kept := c.kept
	if err := m.History.CountKept(ctx, c.upTo+1, to, func(synod.SeqNo) { kept++ }); err != nil {
		return err
	}
	c.count = count{to, kept}
	if to == end {
		c.ends = append(c.ends, c.count)
	}
	return nil
}

// recordedCount returns the last committed row up to a seqno. Each horizon has one.
func (m *Mover) recordedCount(upTo synod.SeqNo) (last count) {
	tx := m.Store.BeginCompacted()
	defer tx.Release()
	tx.RangeReverse(tables.KeptCounts, nil, tables.SeqNoKey(upTo+1), func(key, value []byte) bool {
		seqno, kept, ok := tables.ParseKeptCount(key, value)
		if ok {
			last = count{seqno, kept}
		}
		return last.upTo == 0
	})
	return last
}

// errRolledBack is the error for a count whose earlier rows are missing.
var errRolledBack = errors.New("an election has rolled back a part of the count")

// put writes the rows for the ends of files that the table lacks. A count goes on from the last row, so nobody would
// ever fill a gap before it. If there is one, put makes the counter begin again.
func (c *counter) put(tx *kv.Tx) error {
	if c.ordered != 0 && !tx.Has(tables.KeptCounts, tables.SeqNoKey(c.ordered)) {
		*c = counter{}
		return errRolledBack
	}
	var err error
	for _, end := range c.ends {
		err = errors.Join(err, putCount(tx, end))
	}
	return err
}

func putCount(tx *kv.Tx, c count) error {
	key := tables.SeqNoKey(c.upTo)
	if tx.Has(tables.KeptCounts, key) {
		return nil
	}
	return tables.PutJSON(tx, tables.KeptCounts, key, c.kept)
}
