package frontend

import (
	"context"
	"sync"
	"time"

	"synod/internal/node/httpd"
)

// watchInterval is the time between two looks at the client of a request that waits.
const watchInterval = 250 * time.Millisecond

// isAbandoned reports whether nobody waits for the response any more. With HTTP/2, and for a
// forwarded request, the context says so.
func (x *execution) isAbandoned(ctx context.Context) bool {
	return ctx.Err() != nil || x.session.Left != nil && x.session.Left()
}

// clientWatch ends a wait when its HTTP/1 client leaves.
type clientWatch struct {
	session *httpd.Session
	cancel  context.CancelFunc

	mu    sync.Mutex
	timer *time.Timer // guarded by mu; nil after stop
	left  bool        // guarded by mu
}

// watchClient calls cancel if the client leaves. The caller must call stop before it uses the session.
func watchClient(session *httpd.Session, cancel context.CancelFunc) *clientWatch {
	if session.Left == nil {
		return nil
	}
	w := &clientWatch{session: session, cancel: cancel}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(watchInterval, w.look)
	return w
}

func (w *clientWatch) look() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.timer == nil {
		return
	}
	w.left = w.session.Left()
	if w.left {
		w.cancel()
		return
	}
	w.timer.Reset(watchInterval)
}

// stop ends the watch, and reports whether the client has left. w may be nil.
func (w *clientWatch) stop() (left bool) {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer.Stop()
	w.timer = nil
	return w.left
}
