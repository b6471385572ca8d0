package retention

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/node/core"
)

// reason says why a job waits. Any goroutine may read it.
type reason struct{ atomic.Pointer[string] }

// String returns "" if the job does not wait.
func (r *reason) String() string {
	text := r.Load()
	if text == nil {
		return ""
	}
	return *text
}

// retry decides when a job tries again, and tells people why it waits.
type retry struct {
	next  time.Time
	pause time.Duration
	said  string
}

// retryPauseMax is the longest pause after a failure.
const retryPauseMax = 30 * time.Second

func (r *retry) due() bool { return !time.Now().Before(r.next) }

// note publishes the result of an attempt in waits. Most failures are waits of a moment, for example for a snapshot
// that is being written. So only one that has lasted is logged, and only once.
func (r *retry) note(ctx context.Context, log core.Logger, waits *reason, err error) {
	if err == nil {
		*r = retry{}
		waits.Store(nil)
		return
	}
	text := err.Error()
	waits.Store(&text)
	r.pause = backoff.Next(r.pause, pollEvery/2, retryPauseMax)
	r.next = time.Now().Add(r.pause)
	if r.pause == retryPauseMax && text != r.said && ctx.Err() == nil {
		r.said = text
		log.LogAttrs(ctx, slog.LevelWarn, "retention waits", slog.String("err", text))
	}
}
