package indexing

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"synod"
	"synod/internal/store/segment"
)

// retryEvery is the time after which the primary tries ranges again that it could not read. It may have fetched
// their files meanwhile, or an operator may have put them back.
const retryEvery = 30 * time.Second

// recorder writes the segments of an index while its node is the primary. It belongs to the goroutine of Run.
type recorder struct {
	*Index
	newest  synod.SeqNo // the end of the newest segment
	written int64       // Store.Written when that segment was recorded
	said    string      // the last error in the log

	// A merge that has failed after it began to write is repeated after a growing pause.
	mergePause time.Duration
	mergeAfter time.Time

	compared   bool // see compare
	comparedAt time.Time

	// These have failed since the time failed.
	unreadable []segment.Range // ascending by their beginnings
	unmerged   []synod.SeqNo   // the beginnings of merges
	failed     time.Time
}

// work records all that is due.
func (r *recorder) work(ctx context.Context) {
	if time.Since(r.failed) > retryEvery {
		r.unreadable = nil
		r.unmerged = nil
	}
	for more := true; more && ctx.Err() == nil; {
		var err error
		more, err = r.step(ctx)
		if err != nil && ctx.Err() == nil {
			r.report(ctx, err)
		}
	}
}

// step records one segment. It returns true if another step may find work.
func (r *recorder) step(ctx context.Context) (more bool, _ error) {
	d, err := r.directory()
	if err != nil {
		return false, err
	}
	r.noteNewest(d)
	horizon := r.cfg.Horizon()
	r.recent.forget(segment.Range{From: 1, To: horizon})
	if !r.compared && time.Since(r.comparedAt) > retryEvery {
		r.comparedAt = time.Now()
		r.compared = r.compare(ctx, d)
	}
	if r.differs.Load() {
		return false, nil
	}
	if !r.cfg.MayRecord() {
		return r.readAhead(ctx, d), nil
	}
	if len(d.Refs) > 0 && d.Refs[0].To <= horizon {
		err = r.newJob(ctx, d).dropUpTo(horizon)
		return err == nil, err
	}
	for _, children := range mergeable(d) {
		if time.Now().After(r.mergeAfter) && !slices.Contains(r.unmerged, children[0].From) {
			return r.merge(ctx, d, children)
		}
	}
	next, ok := r.nextLeaf(d)
	if !ok {
		return false, nil
	}
	return r.recordLeaf(ctx, d, next)
}

// noteNewest frees the memory of what any primary has recorded since the last call.
func (r *recorder) noteNewest(d segment.Directory) {
	if len(d.Refs) == 0 || d.Refs[len(d.Refs)-1].To == r.newest {
		return
	}
	recorded := segment.Range{From: 1, To: d.Refs[len(d.Refs)-1].To}
	gaps := d.Gaps(recorded)
	if len(gaps) > 0 {
		recorded.From = gaps[len(gaps)-1].To + 1
	}
	r.recent.forget(recorded)
	r.newest = recorded.To
	r.written = r.cfg.Store.Written()
}

// nextLeaf returns the range of the next leaf. Searches need new transactions most, so it takes the newest gap, and
// the end of a long one.
func (r *recorder) nextLeaf(d segment.Directory) (segment.Range, bool) {
	committed := r.cfg.Committed().SeqNo
	length := r.cfg.LeafLength
	hasGrown := r.cfg.Store.Written()-r.written >= leafBytes
	for _, gap := range slices.Backward(d.Gaps(segment.Range{From: r.cfg.Horizon() + 1, To: committed})) {
		for _, part := range slices.Backward(gap.Without(r.unreadable)) {
			if part.To == committed && part.Len() < length && !hasGrown {
				continue
			}
			if part.Len() > 2*length {
				part.From = part.To - length + 1
			}
			return part, true
		}
	}
	return segment.Range{}, false
}

// recordLeaf records a range, or its beginning if the terms of all would need too much memory.
func (r *recorder) recordLeaf(ctx context.Context, d segment.Directory, next segment.Range) (more bool, _ error) {
	job := r.newJob(ctx, d)
	postings := &segment.Postings{}
	done := segment.Range{From: next.From, To: next.From - 1}
	w := &walk{ix: r.Index, ctx: ctx, window: windowMax, forgets: true}
	w.visit = func(part segment.Range, from source) error {
		piece, _ := from.(inMemory) // the walk has no directory
		postings.AddAll(piece.postings, part)
		done.To = part.To
		if postings.Size() > r.cfg.Memory/4 {
			return errEnough
		}
		return nil
	}
	err := w.unrecorded(next)
	if errors.Is(err, errOverrun) {
		return true, nil
	}
	if err != nil && !errors.Is(err, errEnough) {
		r.noteUnreadable(done.To+1, err)
		return true, err
	}
	ref, err := segment.WriteLeaf(job.salt, done, postings, job.put)
	if err == nil {
		err = job.finish(ref, nil)
	}
	return err == nil, err
}

// noteUnreadable leaves out the file at which a read has failed. On hardware, that can be a later file than the one with
// the transaction.
func (r *recorder) noteUnreadable(seqno synod.SeqNo, err error) {
	skip := segment.Range{From: seqno, To: seqno + r.cfg.LeafLength - 1}
	var fault interface {
		Transactions() (first, last synod.SeqNo)
	}
	if errors.As(err, &fault) {
		first, last := fault.Transactions()
		if last >= seqno {
			skip = segment.Range{From: min(first, seqno), To: last}
		}
	}
	r.noteFailure()
	r.unreadable = slices.DeleteFunc(r.unreadable, func(other segment.Range) bool {
		touches := other.From <= skip.To+1 && skip.From <= other.To+1
		if touches {
			skip = segment.Range{From: min(skip.From, other.From), To: max(skip.To, other.To)}
		}
		return touches
	})
	r.unreadable = append(r.unreadable, skip)
	slices.SortFunc(r.unreadable, func(a, b segment.Range) int { return cmp.Compare(a.From, b.From) })
}

func (r *recorder) noteFailure() {
	if r.unreadable == nil && r.unmerged == nil {
		r.failed = time.Now()
	}
}

// mergeable returns each list of segments that could get a parent, the newest first.
func mergeable(d segment.Directory) (lists [][]segment.Ref) {
	for i := 0; i+segment.FanIn <= len(d.Refs); i++ {
		children := d.Refs[i : i+segment.FanIn]
		if children[0].Level < levelMax && segment.Adjacent(children) {
			lists = append(lists, children)
			i += segment.FanIn - 1
		}
	}
	slices.Reverse(lists)
	return lists
}

// merge records the parent of some segments.
func (r *recorder) merge(ctx context.Context, d segment.Directory, children []segment.Ref) (more bool, _ error) {
	job := r.newJob(ctx, d)
	// A merge that fails on its way leaves blocks in the ledger, and would do so at each attempt.
	for _, child := range children {
		err := segment.Verify(child, r.readBlock)
		if err != nil {
			r.noteFailure()
			r.unmerged = append(r.unmerged, children[0].From)
			return true, err
		}
	}
	ref, err := segment.Merge(job.salt, children, r.readBlock, job.put)
	if err == nil {
		err = job.finish(ref, children)
	}
	if err == nil {
		r.mergePause = 0
	} else if !errors.Is(err, errOvertaken) { // the host can fail a read that has just worked
		r.mergePause = max(2*r.mergePause, retryEvery)
		r.mergeAfter = time.Now().Add(r.mergePause)
	}
	return err == nil, err
}

// report logs an error, unless the last one had the same text. A change of the primary is no fault.
func (r *recorder) report(ctx context.Context, err error) {
	if errors.Is(err, errOvertaken) || errors.Is(err, ErrDiffers) || !r.cfg.MayRecord() || err.Error() == r.said {
		return
	}
	r.said = err.Error()
	r.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "cannot record a part of an index; searches read its transactions instead",
		slog.String("index", r.def.Name), slog.String("err", r.said))
}
