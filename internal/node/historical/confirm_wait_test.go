package historical

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"synod"
	"synod/app"
)

// duringLargeCommit returns a past whose tree has dropped the visible commit, and a function that
// makes the next commit visible.
func duringLargeCommit(t *testing.T) (p *past, publish func()) {
	t.Helper()
	p = hardwarePast(t)
	moved := make(chan struct{})
	p.cfg.Moved = func() <-chan struct{} { return moved }
	p.cfg.Committed = func() synod.TxID {
		select {
		case <-moved:
			return p.last
		default:
			return synod.TxID{View: p.views[25], SeqNo: 25}
		}
	}
	return p, func() { close(moved) }
}

func TestFeedWaitsForLargeCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, publish := duringLargeCommit(t)
		errTold := errors.New("the feed has sent an event")
		ended := make(chan error, 1)
		go func() {
			ended <- p.Changes(t.Context(), app.FeedQuery{After: 22, Maps: []string{"records"}},
				func(*app.State) error { return errTold }, func(synod.TxID) error { return nil })
		}()
		synctest.Wait()
		if len(ended) > 0 {
			t.Fatalf("during the commit: got %v, want that the feed waits", <-ended)
		}
		publish()
		if err := <-ended; !errors.Is(err, errTold) {
			t.Errorf("after the commit: got %v, want an event", err)
		}
	})
}

func TestStopEndsTheWaitForLargeCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := duringLargeCommit(t)
		h := New(p.cfg)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- h.Run(ctx) }()
		if _, err := h.StateRange(1, 23, 23, app.DefaultExpiry); !errors.Is(err, app.ErrNotYet) {
			t.Errorf("during the commit: got %v, want ErrNotYet", err)
		}
		stop()
		if err := <-ended; err != nil {
			t.Errorf("Run: got %v, want no error", err)
		}
	})
}
