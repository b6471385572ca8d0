package historical

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"synod"
	"synod/internal/node/historical/feedlimit"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// A host can leave a vote out of a pruned file, and no signature shows that. But the store says how many entries are
// kept up to the end of each file. So a reader skips entries only in a stretch whose genuine ones it has counted.

// stretchesMax is the number of stretches that are remembered. Each feed that is far behind can need one.
const stretchesMax = feedlimit.BehindMax

// stretch has all kept transactions between two rows of tables.KeptCounts. It never changes.
type stretch struct {
	first, last synod.SeqNo
	kept        []synod.SeqNo // ascending
	skipped     uint64        // see History.skipped
}

// stretches has those that were counted last. It is safe for concurrent use.
type stretches struct {
	mu  sync.Mutex
	all []*stretch // guarded by mu; the newest last
}

func (c *stretches) with(seqno synod.SeqNo, skipped uint64) *stretch {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.all {
		if s.first <= seqno && seqno <= s.last && s.skipped == skipped {
			return s
		}
	}
	return nil
}

func (c *stretches) add(s *stretch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.all) == stretchesMax {
		c.all = slices.Delete(c.all, 0, 1)
	}
	c.all = append(c.all, s)
}

// run is the result of one read. Nothing has authenticated its entries.
type run struct {
	entries []*ledger.Entry // ascending; can be empty below the horizon
	upTo    synod.SeqNo     // the service has no other entry up to here
	isBelow bool            // it is below the horizon, so only the writes to kept maps count
}

// remaining reads the first of the entries from..to that the service still has. The run reaches at least from.
func (h *History) remaining(from, to synod.SeqNo) (run, error) {
	if from <= h.horizon() {
		return h.keptRun(from, to)
	}
	entries, err := h.entries(from, to)
	if isPruned(err) && from <= h.horizon() { // it has moved meanwhile
		return h.keptRun(from, to)
	}
	return run{entries: entries, upTo: from + synod.SeqNo(len(entries)) - 1}, err
}

func (h *History) keptRun(from, to synod.SeqNo) (run, error) {
	if from == to { // readers of the list of governance skip nothing here, and need no count
		entries, err := h.entries(from, from)
		if err == nil && entries[0].Kept() {
			return run{entries, from, true}, nil
		}
	}
	s, err := h.stretchWith(from)
	if err != nil {
		return run{}, err
	}
	r := run{upTo: min(to, s.last), isBelow: true}
	first, _ := slices.BinarySearch(s.kept, from)
	size := 0
	for _, seqno := range s.kept[first:] {
		if seqno > r.upTo || size >= runBytes {
			r.upTo = min(r.upTo, seqno-1)
			break
		}
		entries, err := h.entries(seqno, seqno)
		if err != nil {
			return run{}, err
		}
		r.entries = append(r.entries, entries[0])
		size += len(entries[0].Raw)
	}
	return r, nil
}

// stretchWith returns the stretch with a transaction that is not above the horizon.
func (h *History) stretchWith(seqno synod.SeqNo) (*stretch, error) {
	skipped := h.skipped.Load()
	s := h.stretches.with(seqno, skipped)
	if s != nil {
		return s, nil
	}
	before, after, err := h.countsAround(seqno)
	if err != nil {
		return nil, err
	}
	s = &stretch{first: before.seqno + 1, last: after.seqno, skipped: skipped}
	s.kept, err = h.findKept(s.first, s.last)
	if err != nil {
		return nil, err
	}
	want := after.count - before.count
	if uint64(len(s.kept)) != want {
		return nil, h.notBelieved(seqno, fmt.Errorf("the service has kept %d of the transactions %d to %d, but the files have %d", want, s.first, s.last, len(s.kept)))
	}
	h.stretches.add(s)
	return s, nil
}

// findKept returns the kept transactions from..to that the files have.
func (h *History) findKept(from, to synod.SeqNo) (kept []synod.SeqNo, _ error) {
	var waiting []*ledger.Entry // a signature covers the entries before it, so it costs less to verify many together
	size := 0
	for from <= to {
		entries, err := h.entries(from, to)
		from += synod.SeqNo(len(entries))
		pruned, isDropped := errors.AsType[*ledger.PrunedError](err)
		switch {
		case isDropped:
			from = max(from+1, pruned.Next)
		case err != nil:
			return nil, err
		}
		for _, e := range entries {
			if e.Kept() {
				kept = append(kept, e.TxID.SeqNo)
				waiting = append(waiting, e)
			}
			size += len(e.Raw)
		}
		if size < runBytes && from <= to {
			continue
		}
		err = h.cover(waiting)
		if err != nil {
			return nil, err
		}
		waiting, size = nil, 0
	}
	return kept, nil
}

// keptCount is a row of tables.KeptCounts.
type keptCount struct {
	seqno synod.SeqNo
	count uint64
}

// countsAround returns the last row before a transaction, which is zero if there is none, and the next one.
func (h *History) countsAround(seqno synod.SeqNo) (before, after keptCount, err error) {
	tx := h.cfg.Store.BeginCompacted()
	defer tx.Release()
	into := func(row *keptCount) func(key, value []byte) bool {
		return func(key, value []byte) bool {
			var ok bool
			row.seqno, row.count, ok = tables.ParseKeptCount(key, value)
			if !ok {
				err = fmt.Errorf("the row %.40q is no count", key)
			}
			return false
		}
	}
	tx.RangeReverse(tables.KeptCounts, nil, tables.SeqNoKey(seqno), into(&before))
	tx.Range(tables.KeptCounts, tables.SeqNoKey(seqno), nil, into(&after))
	if err == nil && after.seqno < seqno {
		err = fmt.Errorf("it has no row from transaction %d on", seqno)
	}
	if err != nil {
		err = fmt.Errorf("table %s: %w", tables.KeptCounts, err)
	}
	return before, after, err
}
