package keyindex

import (
	"context"
	"time"

	"synod/internal/base/shortage"
)

// pauseRetry is the time between two attempts to write during a shortage.
const pauseRetry = time.Second

// Paused returns the shortage that keeps new entries from the disk, as shortage.Cause does, or nil. The index
// keeps them in memory meanwhile, and searches find them.
func (ix *Index) Paused() error {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.paused
}

// Full reports whether the index is paused, and has used up its memory. Add takes entries in any case, so
// that a transaction is never cut. Ask before each transaction.
func (ix *Index) Full() bool {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.paused != nil && ix.isBehind()
}

// isBehind reports whether too many entries wait for the disk. The caller holds mu.
func (ix *Index) isBehind() bool {
	return len(ix.runs) > unwrittenMax && ix.runs[len(ix.runs)-1-unwrittenMax].level == 0
}

// AwaitRoom waits until the index is not paused. It returns an error if ctx or the index has ended.
func (ix *Index) AwaitRoom(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() {
		ix.mu.Lock()
		defer ix.mu.Unlock()
		ix.changed.Broadcast()
	})()
	ix.mu.Lock()
	defer ix.mu.Unlock()
	for ix.paused != nil && ix.err == nil && ctx.Err() == nil {
		ix.changed.Wait()
	}
	if ix.err != nil {
		return ix.err
	}
	return ctx.Err()
}

// pauseFor records the result of an attempt to write new entries. After a shortage it waits for the time of
// the next attempt, and returns true unless the index has ended.
func (ix *Index) pauseFor(err error) bool {
	cause := shortage.Cause(err)
	ix.mu.Lock()
	ix.paused = cause
	ix.changed.Broadcast()
	ix.mu.Unlock()
	ix.report(err)
	if cause == nil {
		return false
	}
	select {
	case <-ix.ended:
		ix.report(errClosed)
		return false
	case <-time.After(pauseRetry):
		return true
	}
}
