package filesync

import (
	"errors"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/shortage"
	"synod/internal/store/ledger"
)

const (
	// retryPauseMin is the first pause after a shortage has ended a snapshot. It doubles up to retryPauseMax.
	retryPauseMin = time.Second
	retryPauseMax = time.Minute
	// retryBlind is the pause if the disk does not seem to have more room. A quota can rise unseen.
	retryBlind = 10 * time.Minute
)

// snapshotRetry decides when to write a snapshot again after a shortage. An attempt on a full disk takes the
// last bytes from the ledger for a moment, so the next one waits for more free space.
type snapshotRetry struct {
	dir   string
	space func(dir string) (free, size int64, ok bool) // ledger.Space, except in tests

	cause error // of the last attempt, as from shortage.Cause
	at    time.Time
	pause time.Duration
	free  int64 // bytes at that time
}

func newSnapshotRetry(dir string) *snapshotRetry {
	return &snapshotRetry{dir: dir, space: ledger.Space}
}

// record takes the result of an attempt.
func (r *snapshotRetry) record(err error) {
	r.cause, r.at = shortage.Cause(err), time.Now()
	if r.cause == nil {
		r.pause = 0
		return
	}
	r.pause = backoff.Next(r.pause, retryPauseMin, retryPauseMax)
	r.free, _, _ = r.space(r.dir)
}

// tick returns a channel for the next call of due. It is nil unless the last attempt has met a shortage.
func (r *snapshotRetry) tick() <-chan time.Time {
	if r.cause == nil {
		return nil
	}
	return time.After(r.pause)
}

// due reports whether another attempt may succeed.
func (r *snapshotRetry) due() bool {
	free, _, known := r.space(r.dir)
	return !errors.Is(r.cause, shortage.ErrDisk) || !known || free > r.free || time.Since(r.at) >= retryBlind
}
