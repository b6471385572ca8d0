package frontend

import (
	"context"
	"log/slog"

	"synod/app"
	"synod/internal/node/auth"
	"synod/internal/node/httpd"
)

var _ httpd.Judge = (*Server)(nil)

// Refuses returns the response to a request whose body has not been sent yet, if the header
// is enough to refuse or to redirect the request. Otherwise it returns nil. Checks that need
// the primary's state are left to the primary. The session does not change.
func (s *Server) Refuses(ctx context.Context, hs *httpd.Session, req *app.Request) *app.Response {
	x := execution{server: s, session: hs, sess: &session{cache: &auth.Cache{UnknownKey: s.cfg.UnknownTokenKey}}, req: req, isBeforeBody: true}
	if x.mount, x.path = s.chooseMount(req.Path); x.mount == nil {
		return nil // Serve will return the error
	}
	if x.mount.App.Interceptor() != nil && !x.mount.Open() {
		return nil // a ledger turns this 404 into a status after which shippers keep their batch
	}
	start := s.cfg.Now()
	resp := x.checkHeaders()
	switch {
	case resp != nil:
	case x.mount.node || x.mount.governs:
		resp = x.refuses(ctx)
	default:
		if err := s.recoverPanic(ctx, func() error { resp = x.refusesSurely(ctx); return nil }); err != nil {
			return nil // Serve will do the same
		}
	}
	if resp != nil && x.mount.Audit {
		s.audit(ctx, slog.LevelInfo, req, resp, 1, s.cfg.Now().Sub(start))
	}
	return resp
}

// refusesSurely is refuses, but a linearizable request is refused only if the service's commit refuses it too.
func (x *execution) refusesSurely(ctx context.Context) *app.Response {
	resp := x.refuses(ctx)
	if resp == nil || !x.linearizable || resp.Status/100 != 4 {
		return resp
	}
	snapshot, err := x.committedSnapshot(ctx)
	if err != nil {
		return nil // Serve will return the error
	}
	defer snapshot.Release()
	x.snapshot = snapshot
	return x.refuses(ctx)
}

func (x *execution) refuses(ctx context.Context) *app.Response {
	s := x.server
	match, tx, err := x.find()
	if tx != nil {
		defer tx.Release()
	}
	if err != nil {
		return nil // Serve will return the error, or retry
	}
	resp, err := x.respondNotFound(match)
	if err != nil {
		return failure(err)
	}
	if resp != nil {
		return resp
	}
	e, leading := match.Endpoint, s.cfg.Replica.Role().Leading
	if r := s.cfg.Interfaces[x.session.Interface].Redirections; r != nil {
		if resp := x.redirect(e, leading, r); resp != nil {
			return resp
		}
	}
	if len(e.Policies) == 0 || !leading && e.Forwarding != app.ForwardNever {
		return nil
	}
	if tx == nil {
		tx = x.begin()
		defer tx.Release()
	}
	c := x.newContext(ctx, match, tx)
	if err := auth.Refuses(c, e.Policies, s.cfg.Now(), x.sess.cache); err != nil {
		return respondError(c, s.publicError(ctx, err))
	}
	return nil
}
