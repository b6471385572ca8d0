package frontend

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/httpd"
	"synod/internal/store/kv"
)

// readLocally is the advice after a read has failed for lack of a quorum.
const readLocally = "Retry, or send " + readHeader + ": local to read what this node has, which may be old or get undone."

// chooseConsistency fits the request's timing to its endpoint. An endpoint that reads no table must work without a
// quorum. Of the endpoints of governance and the node, only /node/root can be linearizable: it reads the commit itself.
func (x *execution) chooseConsistency(e *app.Endpoint) error {
	switch {
	case !x.linearizable, x.mount.isApplication() && readsTables(e), x.mount.node && e.Path == "/root":
		return nil
	case x.isLinearizableAsked:
		return synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"The header %s: linearizable needs an endpoint of an application that uses the store, and %s %s%s is not one. Remove the header.",
			readHeader, e.Method, x.mount.Prefix, e.Path)
	}
	x.linearizable = false
	return nil
}

// readsTables is true even for a command, if a policy looks the caller up.
func readsTables(e *app.Endpoint) bool {
	looksUp := func(p app.Policy) bool { return p.Name() != app.NoAuth.Name() && p.Name() != app.AnyCert.Name() }
	return !e.Command || slices.ContainsFunc(e.Policies, looksUp)
}

// needsSnapshot reports whether the request has to run again on a state that is certainly current. A handler that
// may write runs on the primary's newest state instead, and confirmPrimary follows only if it has not written.
func (x *execution) needsSnapshot(mayWrite bool) bool {
	return x.linearizable && x.snapshot == nil && (!mayWrite || !x.role.Leading)
}

// confirmPrimary returns a refusal unless this node is still the primary that it was before the request read
// its state. A primary that is cut off does not know of later commits.
func (x *execution) confirmPrimary(ctx context.Context, resp *app.Response) *app.Response {
	s := x.server
	x.leavePlace()
	if !x.session.Hold(int64(len(resp.Body)), httpd.HasPriority(x.req.Path)) {
		return httpd.NoMemoryResponse()
	}
	s.routing.linearizable.Add(1)
	limit := x.readLimit()
	ctx, cancel := x.whileWanted(ctx, limit)
	defer cancel()
	_, err := s.readIndex(ctx)
	role := s.cfg.Replica.Role()
	if err == nil && role.Leading && role.View == x.role.View {
		return nil
	}
	s.routing.notConfirmed.Add(1)
	return retryLater(notConfirmed(limit, err))
}

// readLimit is how long a read waits for a majority.
func (x *execution) readLimit() time.Duration {
	return cmp.Or(x.waitLimit, x.server.forwardTimeout(x.session.Interface))
}

// runLinearizable runs the request again with a snapshot that is certainly current. tx was
// used to find the endpoint, and is not used any more.
func (x *execution) runLinearizable(ctx context.Context, tx *kv.Tx) (*app.Response, error) {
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
	limit := x.readLimit()
	ctx, cancel := x.whileWanted(ctx, limit)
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
			". Nothing was read or written. " + readLocally,
	}
}
