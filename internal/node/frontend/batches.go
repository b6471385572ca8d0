package frontend

import (
	"context"
	"sync"
	"time"

	"synod/app"
	"synod/internal/node/auth"
	"synod/internal/node/httpd"
	"synod/internal/node/nodewire"
)

var _ httpd.Finisher = (*Server)(nil)

// refusedBatches counts the responses that an app.BatchFilter has selected.
type refusedBatches struct {
	mu     sync.Mutex
	count  int64     // guarded by mu
	status int       // guarded by mu: of the last one
	at     time.Time // guarded by mu
}

// Finish counts refused batches. Only it sees all of them: Serve gets no request that is refused before its body is read.
func (s *Server) Finish(req *app.Request, resp *app.Response) *app.Response {
	if resp.Status < 400 {
		return resp
	}
	m, _ := s.chooseMount(req.Path)
	if m == nil || m.App.BatchFilter() == nil {
		return resp
	}
	dropped := m.App.BatchFilter()(req, resp.Status, func(e *app.Endpoint) bool { return s.mayCall(m, e, req) })
	if dropped {
		s.batches.add(resp.Status, s.cfg.Now())
	}
	return resp
}

// mayCall judges a sender whose request may have been refused before it reached an endpoint.
func (s *Server) mayCall(m *mount, e *app.Endpoint, req *app.Request) bool {
	if !m.Open() {
		return false
	}
	tx := s.cfg.Store.Begin()
	defer tx.Release()
	ctx := context.Background()
	x := execution{server: s, mount: m, req: req}
	c := x.newContext(ctx, &app.Match{Endpoint: e}, tx)
	return s.recoverPanic(ctx, func() (err error) {
		c.Caller, err = auth.Authenticate(c, e.Policies, s.cfg.Now(), &auth.Cache{})
		if err != nil {
			return err
		}
		return e.Authorized(c)
	}) == nil
}

func (r *refusedBatches) add(status int, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count++
	r.status, r.at = status, now
}

// RefusedBatches returns their number since the start, and the status of the last one if that is recent, or else 0.
func (s *Server) RefusedBatches() (count int64, status int) {
	r := &s.batches
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.cfg.Now().Sub(r.at).Abs() > nodewire.RefusedBatchWindow {
		return r.count, 0
	}
	return r.count, r.status
}
