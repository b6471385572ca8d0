package frontend

import (
	"context"
	"sync/atomic"
	"time"

	"synod/internal/base/ctxtime"
)

const (
	// writesPoll is the time between two looks at the writes of a node that stops.
	writesPoll = 2 * time.Millisecond
	// forwardedQuiet is the time without a forwarded request after which the other nodes are
	// taken to know the next primary.
	forwardedQuiet = 50 * time.Millisecond
)

// writes counts the requests that submit a transaction or wait for its commit.
type writes struct {
	running atomic.Int64
	stopped atomic.Bool
}

// begin counts a write until end, unless writes are stopped. It counts first, so that
// StopWrites misses none.
func (w *writes) begin() bool {
	w.running.Add(1)
	if w.stopped.Load() {
		w.end()
		return false
	}
	return true
}

func (w *writes) end() { w.running.Add(-1) }

// StopWrites refuses all further writes with 503, also forwarded ones. It returns when the earlier
// ones have their result, or when ctx ends. A primary calls it before it hands over and stops:
// it would never learn whether a later write was committed.
func (s *Server) StopWrites(ctx context.Context) {
	s.writes.stopped.Store(true)
	for s.writes.running.Load() > 0 {
		if ctxtime.Sleep(ctx, writesPoll) != nil {
			return
		}
	}
}

// DrainForwarded returns when other nodes no longer forward requests to this one and have their
// responses, or when ctx ends. If a link closed under a request, its sender could not know whether it
// was executed.
func (s *Server) DrainForwarded(ctx context.Context) {
	for {
		received, serving := s.routing.received.Load(), s.routing.serving.Load()
		if ctxtime.Sleep(ctx, forwardedQuiet) != nil {
			return
		}
		if serving == 0 && s.routing.received.Load() == received {
			return
		}
	}
}
