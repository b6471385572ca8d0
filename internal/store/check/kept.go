package check

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// The signatures have every leaf, so nobody can add an entry to a pruned file. But whoever leaves out a vote gets the
// same root. Only the number of kept entries, which the service has recorded, shows that.

// Kept is how many kept entries a file must have from its start up to a seqno.
type Kept struct {
	UpTo  synod.SeqNo
	Count uint64
}

// ErrNoCount means that the service has recorded no count with which one file can be checked on its own.
var ErrNoCount = errors.New("the service has not recorded how many of its transactions are kept")

// KeptIn returns what a committed state says of a file. That is the zero value for a whole file. It is an error if the
// file is pruned beyond the horizon.
func KeptIn(state *kv.Tx, name ledger.Name) (Kept, error) {
	if name.Pruned == 0 {
		return Kept{}, nil
	}
	var horizon tables.HorizonRecord
	row, _ := state.Get(tables.Horizon, tables.UnitKey())
	_ = json.Unmarshal(row, &horizon) // without a readable row, nothing may be pruned
	if name.Pruned > horizon.SeqNo {
		return Kept{}, fmt.Errorf("%s is pruned beyond the service's horizon, which is at %d", name, horizon.SeqNo)
	}
	before, known := Kept{}, true
	if name.Start > 1 {
		before, known = firstCount(state, name.Start-1, name.Start-1)
	}
	after, found := firstCount(state, name.Pruned, name.End)
	if !known || !found || after.Count < before.Count {
		return Kept{}, fmt.Errorf("%s: %w", name, ErrNoCount)
	}
	return Kept{UpTo: after.UpTo, Count: after.Count - before.Count}, nil
}

// firstCount returns the first row of tables.KeptCounts in a range. It counts from entry 1.
func firstCount(state *kv.Tx, from, to synod.SeqNo) (row Kept, found bool) {
	state.Range(tables.KeptCounts, tables.SeqNoKey(from), tables.SeqNoKey(to+1), func(key, value []byte) bool {
		row.UpTo, row.Count, found = tables.ParseKeptCount(key, value)
		return !found
	})
	return row, found
}

// Verify checks that a pruned file has all kept entries, and no others where it is pruned. It proves that only if the
// file's leaves are genuine.
func (k Kept) Verify(r io.ReaderAt, size int64, name ledger.Name) error {
	if k.UpTo < name.Pruned {
		return fmt.Errorf("%s: %w", name, ErrNoCount)
	}
	s, err := ledger.NewScannerByName(r, size, name)
	if err != nil {
		return err
	}
	var e ledger.Entry
	var count uint64
	for seqno := name.Start; seqno <= k.UpTo; seqno++ {
		if _, err := s.NextInto(&e); err != nil {
			return err
		}
		if e.Kept() {
			count++
		}
	}
	if count != k.Count {
		return fmt.Errorf("%s has %d kept transactions up to %d, but the service has recorded %d: a vote or another of its records is left out",
			name, count, k.UpTo, k.Count)
	}
	return nil
}
