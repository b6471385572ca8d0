package indexing

import (
	"slices"
	"sync"

	"synod"
	"synod/internal/store/segment"
)

const (
	// progressMax is the number of unfinished searches that an index remembers.
	progressMax = 64
	// progressFoundMax is the number of transactions that each of them may have found.
	progressFoundMax = 1 << 14
)

// progress has how far searches for single terms have come when their patience ended. The pieces that such a search has
// read may not fit into memory together. Each retry would then drop what the next one needs first, and none would end.
// It is safe for concurrent use.
type progress struct {
	mu       sync.Mutex
	searches []searched // guarded by mu; the newest last
}

// searched is the index of a range for one term. It never changes.
type searched struct {
	*piece
	term    string
	skipped synod.SeqNo // see Ledger.Skipped
}

// of returns the part of the index that is known for a term, or nil.
func (p *progress) of(term []byte, skipped synod.SeqNo) *piece {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.searches {
		if s.term == string(term) && s.skipped == skipped {
			return s.piece
		}
	}
	return nil
}

// keep remembers all transactions of a term in a range.
func (p *progress) keep(term []byte, skipped synod.SeqNo, r segment.Range, found []synod.SeqNo) {
	if r.Empty() || len(found) > progressFoundMax {
		return
	}
	known := &piece{Range: r}
	for _, seqno := range slices.Sorted(slices.Values(found)) {
		known.postings.Add(term, seqno)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.searches = slices.DeleteFunc(p.searches, func(s searched) bool { return s.term == string(term) })
	if len(p.searches) == progressMax {
		p.searches = slices.Delete(p.searches, 0, 1)
	}
	p.searches = append(p.searches, searched{known, string(term), skipped})
}

// runWith is walk.run for a search of whose range a part is known already.
func (w *walk) runWith(known *piece, r segment.Range) error {
	if known == nil || known.Within(r).Empty() {
		return w.run(r)
	}
	part := known.Within(r)
	before, after := w.around(part, r)
	err := w.run(before)
	if err == nil {
		err = w.visit(part, inMemory{&known.postings})
	}
	if err == nil {
		err = w.run(after)
	}
	return err
}
