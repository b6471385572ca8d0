package frontend

import (
	"context"
	"errors"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
)

// linearizableWanted reads the header x-synod-consistency.
func linearizableWanted(req *app.Request) (bool, error) {
	switch v := req.Header.Get("x-synod-consistency"); v {
	case "":
		return false, nil
	case "linearizable":
		return true, nil
	default:
		return false, synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"The header x-synod-consistency is %q: use linearizable, or remove the header.", v)
	}
}

// readsOnly refuses linearizable reads where they have no meaning. An endpoint that can
// write uses the newest state anyway. A historical one reads the transactions in the
// request, and a command reads no state. Of the endpoints of governance and the node, only
// /node/root is supported: it reads the commit itself.
func (x *execution) readsOnly(e *app.Endpoint) error {
	if x.mount.Prefix == "/app" && e.Mode == app.ReadOnly && !e.Command || x.mount.node && e.Path == "/root" {
		return nil
	}
	return synod.Errorf(400, synod.CodeInvalidHeaderValue,
		"The header x-synod-consistency needs a read-only endpoint of an application, and %s %s%s is not one. Remove the header.",
		e.Method, x.mount.Prefix, e.Path)
}

// runLinearizable runs the request again with a snapshot that is certainly current. tx was
// used to find the endpoint, and is not used any more.
func (x *execution) runLinearizable(ctx context.Context, e *app.Endpoint, tx *kv.Tx) (*app.Response, error) {
	if err := x.readsOnly(e); err != nil {
		return nil, err
	}
	if tx != nil {
		tx.Release()
	}
	snapshot, err := x.committedSnapshot(ctx)
	if errors.Is(err, errSessionLost) {
		return x.inconsistentResponse(x.server.cfg.Replica.Role().View), nil
	}
	if wire := (*synod.Error)(nil); errors.As(err, &wire) {
		return retryLater(wire), nil
	}
	if err != nil {
		return nil, err
	}
	defer snapshot.Release()
	x.snapshot = snapshot
	return x.runOnState(ctx)
}

// committedSnapshot starts a transaction on the service's commit. The state includes
// everything that was committed when the request arrived, and everything that the session
// has seen. It never includes uncommitted writes.
func (x *execution) committedSnapshot(ctx context.Context) (*kv.Tx, error) {
	s := x.server
	if x.confirmed != 0 {
		return s.beginCommitted(x.confirmed) // it has waited in the queue since
	}
	s.routing.linearizable.Add(1)
	limit := s.forwardTimeout(x.session.Interface)
	if x.waitLimit != 0 {
		limit = x.waitLimit
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	least, err := s.readIndex(ctx)
	if seen := x.sess.seen; err == nil && seen.SeqNo != 0 {
		var status synod.TxStatus
		status, _, err = s.cfg.Replica.WaitCommitted(ctx, seen, false)
		if status == synod.TxInvalid {
			return nil, errSessionLost
		}
		least = max(least, seen.SeqNo)
	}
	if err != nil {
		s.routing.notConfirmed.Add(1)
		return nil, notConfirmed(limit, err)
	}
	x.confirmed = least
	return s.beginCommitted(least)
}

// beginCommitted starts a transaction on the service's commit, or on least if that is later.
func (s *Server) beginCommitted(least synod.SeqNo) (*kv.Tx, error) {
	for {
		// The store has no states before the service's commit.
		tx, err := s.cfg.Store.BeginAt(max(least, s.cfg.Store.Compacted().SeqNo))
		if !errors.Is(err, kv.ErrCompacted) {
			return tx, err
		}
		// The commit has advanced between the two calls.
	}
}

// readIndex returns the commit that a linearizable read must include. In a service with one
// node, the node can decide this alone while it is primary.
func (s *Server) readIndex(ctx context.Context) (synod.SeqNo, error) {
	if s.cfg.Cluster != nil {
		return s.cfg.Cluster.ReadIndex(ctx)
	}
	if !s.cfg.Replica.Role().Leading {
		return 0, errors.New("this node is not the primary")
	}
	return s.cfg.Replica.Committed().SeqNo, nil
}

// errSessionLost means that the session has seen a transaction that will never be
// committed.
var errSessionLost = errors.New("a transaction that the session has seen is invalid")

func notConfirmed(limit time.Duration, cause error) *synod.Error {
	within, why := "", ": it does not know the current primary"
	if errors.Is(cause, context.DeadlineExceeded) {
		within, why = " within "+limit.String(), ""
	}
	return &synod.Error{
		Status: 503, Code: synod.CodeInternalError, Cause: cause,
		Message: "This node could not confirm with a majority of the service" + within + " that its state is up to date" + why +
			". Nothing was read. Retry, or read without x-synod-consistency.",
	}
}
