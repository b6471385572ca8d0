package frontend

import (
	"context"
	"time"

	"synod/app"
	"synod/internal/base/ctxtime"
	"synod/internal/store/kv"
)

const (
	// provisionalWaitMax is how long a provisional response waits for the commit of its snapshot.
	provisionalWaitMax = time.Second
	// provisionalPause slows down clients that repeat their request at once.
	provisionalPause = 100 * time.Millisecond
)

// retryProvisional runs a request again whose response was provisional (see app.Context.Provisional):
// first after waiting for the commit of the state that it read, and then on the primary, whose state is
// fresher. It returns nil, nil if the provisional response stands.
func (x *execution) retryProvisional(ctx context.Context, match *app.Match, tx *kv.Tx) (*app.Response, error) {
	cfg, e := &x.server.cfg, match.Endpoint
	if !x.awaited {
		x.awaited = true
		limited, cancel := context.WithTimeout(ctx, provisionalWaitMax)
		defer cancel()
		_, _, _ = cfg.Replica.WaitCommitted(limited, tx.ReadVersion(), false) // the handler finds out
		queued := x.takePlace(e, x.caller)
		if queued != nil {
			refusal := x.awaitPlace(ctx)
			if refusal != nil {
				return refusal, nil
			}
		}
		// The snapshot stays, because under load each newer one has uncommitted writes again.
		return x.handle(ctx, match, tx)
	}
	if !x.forwarded && !x.linearizable && cfg.Cluster != nil && e.Forwarding != app.ForwardNever && !cfg.Replica.Role().Leading {
		if resp := x.forward(ctx, e); resp.Status < 500 || resp.Close {
			return resp, nil
		}
	}
	_ = ctxtime.Sleep(ctx, provisionalPause) // a node that stops responds at once
	return nil, nil
}
