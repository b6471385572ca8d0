package indexing

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"synod"
	"synod/internal/store/segment"
)

// Query selects the committed transactions From..To that have one of some terms.
type Query struct {
	segment.Range
	Terms [][]byte
	// Limit ends the search after so many transactions, unless it is 0.
	Limit int
	// Descending begins at the end of the range.
	Descending bool
	// Patience is how long the search may read transactions that no segment has. 0 means without a limit.
	Patience time.Duration
	// OnlyRecorded ends the search at the first transaction that no segment has.
	OnlyRecorded bool
}

// Result is what a search has found.
type Result struct {
	Found []synod.SeqNo // in the order of the search
	// Rest is the part of the range that was not searched, because of the limit or of an error.
	Rest segment.Range
}

// Search returns the transactions of a query. After an error, the result has what was found until then. The error wraps
// app.ErrNotYet if the patience has ended. The node keeps what it has read, so the next search gets further.
func (ix *Index) Search(ctx context.Context, q Query) (Result, error) {
	q.From = max(q.From, 1)
	result := Result{Rest: q.Range}
	terms := make([][]byte, len(q.Terms))
	for i, term := range q.Terms {
		terms[i] = segment.Shorten(term)
	}
	limit := q.Limit
	if limit == 0 {
		limit = math.MaxInt
	}
	w, err := ix.newWalk(ctx, q.Descending, q.Patience)
	if err != nil {
		return result, err
	}
	w.terms = terms
	w.onlyRecorded = q.OnlyRecorded
	w.visit = func(r segment.Range, part source) error {
		found, err := findAll(part, terms, r)
		if err != nil {
			return err
		}
		return result.add(found, r, limit, q.Descending)
	}
	var known *piece
	skipped := ix.cfg.Ledger.Skipped()
	if len(terms) == 1 {
		known = ix.progress.of(terms[0], skipped)
	}
	err = w.runWith(known, q.Range)
	if len(terms) == 1 && errors.Is(err, errImpatient) {
		done, _ := w.around(result.Rest, q.Range)
		ix.progress.keep(terms[0], skipped, done, result.Found)
	}
	if errors.Is(err, errEnough) {
		err = nil
	}
	return result, err
}

// findAll returns the transactions that have one of the terms, ascending.
func findAll(part source, terms [][]byte, r segment.Range) (found []synod.SeqNo, err error) {
	for _, term := range terms {
		found, err = part.Find(found, term, r)
		if err != nil {
			return nil, err
		}
	}
	if len(terms) > 1 {
		slices.Sort(found)
		found = slices.Compact(found)
	}
	return found, nil
}

// add takes the transactions of the next part of the range. It returns errEnough at the limit.
func (r *Result) add(found []synod.SeqNo, part segment.Range, limit int, descending bool) error {
	if descending {
		slices.Reverse(found)
	}
	var err error
	room := limit - len(r.Found)
	if len(found) >= room {
		found = found[:room]
		part = segment.Range{From: found[room-1], To: found[room-1]}
		err = errEnough
	}
	r.Found = append(r.Found, found...)
	if descending {
		r.Rest.To = part.From - 1
	} else {
		r.Rest.From = part.To + 1
	}
	return err
}

// EachLabel visits a label for each term of the transactions from the horizon up to one, and some of them several times.
// It reads the whole index. A label begins with the first segment.LabelClear bytes of its term.
func (ix *Index) EachLabel(ctx context.Context, upTo synod.SeqNo, visit func(label string)) error {
	w, err := ix.newWalk(ctx, false, 0)
	if err != nil {
		return err
	}
	w.visit = func(r segment.Range, part source) (err error) {
		var all *segment.Postings
		switch part := part.(type) {
		case inMemory:
			all = part.postings.Labelled(w.directory.Salt, r)
		case *segment.Segment:
			all, err = part.Load(r)
		}
		if err != nil {
			return err
		}
		for label := range all.Terms() {
			visit(label)
		}
		return nil
	}
	return w.run(segment.Range{From: ix.cfg.Horizon() + 1, To: upTo})
}
