package indexing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/segment"
)

// errEnough ends a walk early.
var errEnough = errors.New("enough was found")

// source has the index of a range: a leaf, or a piece in memory.
type source interface {
	Find(found []synod.SeqNo, term []byte, r segment.Range) ([]synod.SeqNo, error)
}

// inMemory is a piece as a source.
type inMemory struct{ postings *segment.Postings }

func (m inMemory) Find(found []synod.SeqNo, term []byte, r segment.Range) ([]synod.SeqNo, error) {
	return m.postings.Find(found, term, r), nil
}

// nothing is the source for a range without the terms of a walk.
var nothing = inMemory{&segment.Postings{}}

// walk goes through a range in order, and takes each part from the cheapest source. It belongs to one goroutine.
type walk struct {
	ix         *Index
	ctx        context.Context
	directory  segment.Directory
	descending bool
	// terms lets the walk leave out the segments that have none of them. With nil, it reads all.
	terms [][]byte
	// visit gets each part of the range once. If it fails on a leaf, it gets that part again from another source.
	visit func(segment.Range, source) error

	onlyRecorded bool // see Query

	patience time.Duration
	deadline time.Time   // for reading transactions; set at the first read
	window   synod.SeqNo // the number of transactions in the next read
	// forgets is set if no other walk will need the transactions that this one reads.
	forgets bool
}

func (ix *Index) newWalk(ctx context.Context, descending bool, patience time.Duration) (*walk, error) {
	d, err := ix.directory()
	return &walk{ix: ix, ctx: ctx, directory: d, descending: descending, patience: patience, window: firstWindow}, err
}

// run visits a range. Its errors include those of visit.
func (w *walk) run(r segment.Range) error {
	committed := w.ix.cfg.Committed().SeqNo
	if r.To > committed && !r.Empty() {
		return fmt.Errorf("%w: transaction %d is not committed", app.ErrNotYet, r.To)
	}
	for _, ref := range w.inOrder(w.directory.Refs) {
		part := ref.Within(r)
		if part.Empty() {
			continue
		}
		before, after := w.around(part, r)
		err := w.unrecorded(before)
		if err != nil {
			return err
		}
		err = w.recorded(ref, part)
		if err != nil {
			return err
		}
		r = after
	}
	return w.unrecorded(r)
}

// inOrder returns ascending segments in the order of the walk.
func (w *walk) inOrder(refs []segment.Ref) []segment.Ref {
	if w.descending {
		refs = slices.Clone(refs)
		slices.Reverse(refs)
	}
	return refs
}

// around returns what the walk meets of a range before a part of it, and after that part.
func (w *walk) around(part, r segment.Range) (before, after segment.Range) {
	low := segment.Range{From: r.From, To: part.From - 1}
	high := segment.Range{From: part.To + 1, To: r.To}
	if w.descending {
		return high, low
	}
	return low, high
}

// recorded visits a part of a segment. A segment is in a later ledger file than its transactions. If only that file is
// missing or damaged, the walk reads the transactions.
func (w *walk) recorded(ref segment.Ref, r segment.Range) error {
	if w.ctx.Err() != nil {
		return w.ctx.Err()
	}
	if !ref.HasTerms() {
		return w.visit(r, nothing)
	}
	s, err := segment.Open(w.directory.Salt, ref, w.ix.block)
	if err != nil {
		return w.instead(r, err)
	}
	if ref.Level > 0 {
		return w.children(s, r)
	}
	err = w.visit(r, s)
	if err != nil && !errors.Is(err, errEnough) {
		return w.instead(r, err)
	}
	return err
}

// children visits a part of a parent. If a block of the parent cannot be read, it asks each child.
func (w *walk) children(parent *segment.Segment, r segment.Range) error {
	may, err := parent.MayHave(w.terms)
	asksAll := err != nil || w.terms == nil
	for _, child := range w.inOrder(parent.Children) {
		part := child.Within(r)
		switch {
		case part.Empty():
			continue
		case asksAll || may[slices.Index(parent.Children, child)]:
			err = w.recorded(child, part)
		default:
			err = w.visit(part, nothing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// instead visits a range whose segment cannot be read.
func (w *walk) instead(r segment.Range, cause error) error {
	err := w.unrecorded(r)
	if errors.Is(err, errImpatient) {
		return fmt.Errorf("%w, because it cannot read their index: %s", err, cause.Error())
	}
	return err
}
