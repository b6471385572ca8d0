package frontend

import (
	"context"
	"math/rand/v2"

	"synod"
	"synod/app"
	"synod/internal/node/config"
	"synod/internal/store/kv"
)

// respondElsewhere responds to a request that another node must serve: with a redirect if the
// interface redirects, and otherwise with the primary's response. It returns nil if this node
// must serve the request. Otherwise tx must not be used any more.
func (x *execution) respondElsewhere(ctx context.Context, e *app.Endpoint, tx *kv.Tx) *app.Response {
	s := x.server
	leading := s.cfg.Replica.Role().Leading
	if x.forwarded {
		// A forwarded request is not forwarded again, and some endpoints are never
		// forwarded. A follower must not respond from its own state either, because the
		// session has seen writes of the primary.
		if leading && e.Forwarding != app.ForwardNever {
			return nil
		}
		return retryLater(synod.Errorf(503, synod.CodeRequestAlreadyForwarded, "RPC was already forwarded."))
	}
	if r := s.cfg.Interfaces[x.session.Interface].Redirections; r != nil {
		return x.redirect(e, leading, r)
	}
	if leading || s.cfg.Cluster == nil {
		return nil
	}
	switch e.Forwarding {
	case app.ForwardAlways:
	case app.ForwardSometimes:
		// A linearizable read waits for the transactions that the session has seen.
		if !x.sess.forwarding || x.linearizable && e.Mode != app.ReadWrite {
			return nil
		}
	default:
		return nil
	}
	if tx != nil {
		tx.Release() // do not keep the snapshot while the primary works
	}
	return x.forward(ctx, e)
}

// redirect sends the client to another node if the endpoint needs a role that this node
// does not have (CCF: src/node/rpc/frontend.h, check_redirect).
func (x *execution) redirect(e *app.Endpoint, leading bool, r *config.Redirections) *app.Response {
	var resolver *config.Resolver
	role, code := "primary", synod.CodePrimaryNotFound
	switch {
	case e.Redirection == app.RedirectToPrimary && !leading:
		resolver = r.ToPrimary
	case e.Redirection == app.RedirectToBackup && leading:
		role, code = "backup", synod.CodeBackupNotFound
		resolver = r.ToBackup
	default:
		return nil
	}
	address, ok := x.server.redirectAddress(resolver, role, x.session.Interface)
	if !ok {
		text := "Request should be redirected to primary, but receiving node does not know current primary address"
		if role == "backup" {
			text = "Request should be redirected to backup, but receiving node does not know any current backup address"
		}
		return retryLater(synod.Errorf(503, code, "%s", text))
	}
	x.server.routing.redirected.Add(1)
	resp := &app.Response{Status: 307}
	resp.Header.Set("location", "https://"+address+x.req.URL)
	return resp
}

// redirectAddress returns the target address of a redirect. Without a resolver, it is the
// address of a node with this role. If there are several, it chooses one at random.
func (s *Server) redirectAddress(r *config.Resolver, role, iface string) (string, bool) {
	if r != nil && r.Kind == config.KindStaticAddress {
		return r.Address, true
	}
	if r != nil {
		role = r.Role
	}
	cluster := s.cfg.Cluster
	if cluster == nil {
		return "", false
	}
	primary, known := cluster.Primary()
	if role == "primary" {
		if !known {
			return "", false
		}
		return cluster.Address(primary, iface)
	}
	var found []string
	for _, id := range cluster.Followers() {
		if known && id == primary {
			continue
		}
		if address, ok := cluster.Address(id, iface); ok {
			found = append(found, address)
		}
	}
	if len(found) == 0 {
		return "", false
	}
	return found[rand.IntN(len(found))], true //nolint:gosec // spreads load, hides nothing
}
