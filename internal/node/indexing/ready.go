package indexing

import (
	"context"
	"errors"
	"sync"

	"synod"
	"synod/internal/store/segment"
)

// readiness is for applications that first ask how far an index is, and then expect each search up to there to succeed.
type readiness struct {
	mu       sync.Mutex
	upTo     synod.SeqNo // guarded by mu; it never falls, or a search could leave out what the caller was promised
	hasFirst bool        // guarded by mu; the node has had its first ledger file
	isWanted bool        // guarded by mu; a caller waits for more
}

var errUnrecorded = errors.New("no primary has recorded this version of the index yet, and this node has no memory for all of it")

// Ready returns the last transaction up to which any search needs little time. The error is the reason if it cannot advance.
func (ix *Index) Ready() (synod.SeqNo, error) {
	committed := ix.cfg.Committed().SeqNo
	r := &ix.readiness
	r.mu.Lock()
	defer r.mu.Unlock()
	d, err := ix.directory()
	horizon := ix.cfg.Horizon()
	r.upTo = max(r.upTo, horizon)
	if err == nil && !r.hasFirst && committed > horizon {
		err = ix.cfg.Ledger.Holds(horizon + 1) // a node that has joined may still be fetching its files
		r.hasFirst = err == nil
	}
	if err != nil {
		return r.upTo, err
	}
	hole, isLong := ix.firstLongHole(d, segment.Range{From: r.upTo + 1, To: committed})
	r.isWanted = isLong
	if !isLong {
		r.upTo = max(r.upTo, committed)
		return r.upTo, nil
	}
	r.upTo = hole.From - 1
	if !ix.cfg.MayRecord() && !ix.recent.hasRoom() {
		err = errUnrecorded
	}
	return r.upTo, err
}

// firstLongHole returns the part of a range at which a search would have read too many transactions.
func (ix *Index) firstLongHole(d segment.Directory, r segment.Range) (segment.Range, bool) {
	unread := synod.SeqNo(0)
	for _, gap := range d.Gaps(r) {
		for _, hole := range ix.recent.holes(gap) {
			unread += hole.Len()
			if unread > 2*ix.cfg.LeafLength {
				return hole, true
			}
		}
	}
	return segment.Range{}, false
}

// readAhead reads some transactions into memory if a caller of Ready waits for them. It is for a node whose primary may
// never record them, because it has another version. It returns true if it has read any.
func (ix *Index) readAhead(ctx context.Context, d segment.Directory) bool {
	r := &ix.readiness
	r.mu.Lock()
	rest, isWanted := segment.Range{From: max(r.upTo, ix.cfg.Horizon()) + 1, To: ix.cfg.Committed().SeqNo}, r.isWanted
	r.mu.Unlock()
	if !isWanted || !ix.recent.hasRoom() {
		return false
	}
	hole, isLong := ix.firstLongHole(d, rest)
	if !isLong {
		return false
	}
	w := &walk{ix: ix, ctx: ctx, window: windowMax, visit: func(segment.Range, source) error { return nil }}
	_, err := w.read(hole)
	return err == nil
}
