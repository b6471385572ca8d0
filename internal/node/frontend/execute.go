package frontend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/auth"
	"synod/internal/node/httpd"
	"synod/internal/node/idempotency"
	"synod/internal/script/thrown"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// txHeader has the transaction ID of a response.
const txHeader = "x-ms-ccf-transaction-id"

// execution is one attempt to respond to one request.
type execution struct {
	server  *Server
	mount   *mount
	session *httpd.Session
	sess    *session
	req     *app.Request
	path    string // without the mount's prefix
	timing
	// waitLimit is the time limit for waiting during the request; 0 means the usual limits.
	waitLimit    time.Duration
	arrived      time.Time      // when waitLimit began
	forwarded    bool           // another node sent it
	from         synod.NodeID   // this other node
	isBeforeBody bool           // the client has not sent the request's body yet
	role         consensus.Role // the node's, from before the request has read any state
	snapshot     *kv.Tx         // the transaction to use, if it is not nil
	confirmed    synod.SeqNo    // for a linearizable read, the oldest state that it may read; 0 before that is known
	ticket       *ticket        // while the request has a place, or waits for one
	caller       string         // who is charged for the place; see auth.Cache.Share
	awaited      bool           // a provisional response has waited for the commit
	fetched      bool           // the past transaction of a historical script has been read
	turn         *turn          // after a conflict; else nil
	used         usage
	trace        trace

	key     *idempotency.Key // the request's key, if the service has no record of it
	repeats bool             // the service has a record of its guessable key, so it must not write
}

// run responds to the request. If it returns kv.ErrConflict, the caller runs it again. Any
// other error is shown to the client.
func (x *execution) run(ctx context.Context) (*app.Response, error) {
	defer x.sess.cache.ForgetMessage()
	defer x.leavePlace()
	for {
		before := *x.sess
		resp, err := x.runOnState(ctx)
		if !errors.Is(err, errQueued) {
			return resp, err
		}
		// The endpoint, the caller's rights and the node's role can all change during the wait.
		*x.sess = before
		x.snapshot = nil
		refusal := x.awaitPlace(ctx)
		if refusal != nil {
			return refusal, nil
		}
	}
}

// runOnState responds from the present state, or returns errQueued.
func (x *execution) runOnState(ctx context.Context) (*app.Response, error) {
	x.role = x.server.cfg.Replica.Role()
	match, tx, err := x.find()
	if tx != nil {
		defer tx.Release()
	}
	if err != nil {
		return nil, err
	}
	isUnknown := match == nil || match.Endpoint == nil
	if isUnknown && tx != nil && x.needsSnapshot(false) {
		return x.runLinearizable(ctx, tx) // this node may not have the newest application yet
	}
	if resp, err := x.respondNotFound(match); resp != nil || err != nil {
		return resp, err
	}
	e := match.Endpoint
	x.trace.endpoint = e
	err = x.chooseConsistency(e)
	if err != nil {
		return nil, err
	}
	if resp := x.respondElsewhere(ctx, e, tx); resp != nil {
		return resp, nil
	}
	if x.needsSnapshot(e.Mode == app.ReadWrite) {
		return x.runLinearizable(ctx, tx)
	}
	if x.ticket == nil && x.sess.cache.IsExpensive(x.req, e.Policies) {
		err := x.takePlace(e, unverified)
		if err != nil {
			return nil, err
		}
	}
	x.sess.noteRole(x.server.cfg.Replica.Role())
	if tx == nil && !(e.Command && len(e.Policies) == 0) {
		tx = x.begin()
		defer tx.Release()
	}
	return x.handle(ctx, match, tx)
}

// respondNotFound responds to a request for an endpoint that does not exist, or that its
// interface does not serve.
func (x *execution) respondNotFound(match *app.Match) (*app.Response, error) {
	switch {
	case match == nil:
		return nil, synod.Errorf(404, synod.CodeResourceNotFound, "Unknown path: %s.", x.path)
	case match.Endpoint == nil:
		return notAllowed(x.req.Method, match.Allow), nil
	// For a forwarded request, the other node has already checked its interface.
	case !x.forwarded && !x.server.accepts(x.session.Interface, x.mount.Prefix, match.Endpoint.Path):
		return &app.Response{Status: 503}, nil
	}
	return nil, nil
}

// handle authenticates the caller and runs the handler.
func (x *execution) handle(ctx context.Context, match *app.Match, tx *kv.Tx) (*app.Response, error) {
	e := match.Endpoint
	if tx != nil && e.Mode != app.ReadWrite {
		tx.ForgetReads() // finish refuses its writes
	}
	c := x.newContext(ctx, match, tx)
	if len(e.Policies) > 0 {
		caller, err := auth.Authenticate(c, e.Policies, x.server.cfg.Now(), x.sess.cache)
		if err != nil {
			if resp := x.refuseRetired(tx); resp != nil {
				return resp, nil
			}
			return x.respondUnwritten(ctx, respondError(c, x.server.publicError(ctx, err)), tx), nil
		}
		c.Caller = caller
	}
	x.caller = x.sess.cache.Share(c.Caller)
	if !x.awaitsPast(e) {
		err := x.takePlace(e, x.caller)
		if err != nil {
			return nil, err
		}
	}
	var first *idempotency.Record
	err := e.Authorized(c)
	if err == nil {
		first, err = x.findFirst(c, tx)
	}
	if isExpired(err) {
		return nil, err
	}
	var panicked error
	if first == nil && err == nil {
		panicked = x.contain(ctx, func() { err = x.runHandler(c) })
	}
	if errors.Is(err, errQueued) {
		return nil, err
	}
	x.leavePlace() // the rest of the request waits, but does not compute
	if c.IsHeld() || first != nil && first.Held {
		x.hold(e)
		if x.needsSnapshot(e.Mode == app.ReadWrite) { // the handler has read a state that may be old
			return x.runLinearizable(ctx, tx)
		}
	}
	if panicked != nil {
		return x.respondUnwritten(ctx, failure(panicked), tx), nil
	}
	if c.IsProvisional() && tx != nil && e.Mode != app.ReadWrite {
		if resp, err := x.retryProvisional(ctx, match, tx); resp != nil || err != nil {
			return resp, err
		}
	}
	if resp := x.refuseRetired(tx); resp != nil {
		return resp, nil
	}
	if tx != nil && tx.Touched() {
		// A handler may compare a key's version with the commit. After a rollback the commit
		// passes the same numbers with other transactions, and an undone write would look
		// committed.
		if tx.Undone() {
			return nil, kv.ErrConflict
		}
		x.sess.noteSeen(tx.ReadVersion())
	}
	// This is the last read of the state, and nothing is recorded yet.
	if resp := x.endLostSession(); resp != nil {
		return resp, nil
	}
	x.trace.handled = true
	x.trace.exception, _ = errors.AsType[*thrown.Exception](cmp.Or(err, c.Cause()))
	if err != nil {
		return x.handlerFailed(c, tx, err)
	}
	if first != nil {
		return x.replay(c, first, tx), nil
	}
	x.guardFeed(c, tx)
	return x.finish(ctx, c, tx)
}

// newContext returns the context for policies and a handler. tx may be nil.
func (x *execution) newContext(ctx context.Context, match *app.Match, tx *kv.Tx) *app.Context {
	if tx != nil {
		tx.Hide(tables.IsOnlyForNodes) // a native application may let a user name the map to read
	}
	c := app.NewContext(ctx, x.req, x.mount.view(tx), match.Endpoint, match.Params)
	c.Prefix = x.mount.Prefix
	c.Attach(x.server.cfg.Node)
	c.SetClock(x.server.cfg.Now)
	return c
}

// begin returns the transaction for the request.
func (x *execution) begin() *kv.Tx {
	if x.snapshot != nil {
		return x.snapshot
	}
	return x.server.cfg.Store.Begin()
}

// find returns the endpoint for the request. Endpoints of the application's resolver come
// first, as in CCF, so that a bundle can replace a common endpoint. Then come declared
// endpoints. The handler uses the same transaction as the resolver, so its reads are
// checked too (CCF: src/js/registry.cpp, find_endpoint).
func (x *execution) find() (*app.Match, *kv.Tx, error) {
	resolver := x.mount.App.Resolver()
	if resolver == nil {
		match, err := x.mount.router.match(x.req.Method, x.path)
		return match, nil, err
	}
	tx := x.begin()
	dynamic, err := resolver.Resolve(tx, x.req.Method, x.path)
	if err != nil || dynamic != nil && dynamic.Endpoint != nil && !x.mount.router.keeps(dynamic, x.req.Method, x.path) {
		return dynamic, tx, err
	}
	match, err := x.mount.router.match(x.req.Method, x.path)
	switch {
	case err != nil:
		return nil, tx, err
	case match == nil:
		return dynamic, tx, nil
	case match.Endpoint == nil && dynamic != nil:
		match.Allow = append(match.Allow, dynamic.Allow...)
	case match.Endpoint != nil && !readsTables(match.Endpoint):
		tx.Release()
		return match, nil, nil
	}
	return match, tx, nil
}

// handlerFailed responds after an error of a handler. It drops the writes, unless the
// handler asked to keep them.
func (x *execution) handlerFailed(c *app.Context, tx *kv.Tx, err error) (*app.Response, error) {
	if errors.Is(err, kv.ErrConflict) {
		return nil, err
	}
	err = x.server.publicError(c.Context(), err)
	if x.mount.isApplication() {
		err = x.server.withoutText(c, err)
	}
	if keep := c.ForcedWrites(); keep == nil || !*keep {
		return x.respondUnwritten(c.Context(), respondError(c, err), tx), nil
	}
	c.Fail(asError(err))
	return x.finish(c.Context(), c, tx)
}

func respondError(c *app.Context, err error) *app.Response {
	c.Fail(asError(err))
	return c.Response()
}

// finish submits the handler's writes and completes the response.
func (x *execution) finish(ctx context.Context, c *app.Context, tx *kv.Tx) (*app.Response, error) {
	if tx == nil || !tx.Touched() || !c.AppliesWrites() {
		return x.respondUnwritten(ctx, withStatus(c), tx), nil
	}
	if !tx.Written() {
		c.Ordered(tx.ReadVersion())
		return x.respondUnwritten(ctx, withStatus(c), tx), nil
	}
	if c.Endpoint.Mode != app.ReadWrite {
		return nil, fmt.Errorf("endpoint %s %s is %s and must not write", c.Endpoint.Method, c.Endpoint.Path, c.Endpoint.Mode)
	}
	recorded, err := x.remember(c, tx)
	if x.repeats { // the refusal tells of a record
		return x.respondUnwritten(ctx, failure(err), tx), nil
	}
	if err != nil {
		return nil, err
	}
	prepared := apply.Prepare(tx, c.Claims())
	prepared.ByUser = x.mount.isApplication()
	err = x.checkWrites(prepared)
	if err != nil { // the handler has computed the writes from what it read
		return x.respondUnwritten(ctx, failure(err), tx), nil
	}
	if x.wait != waitNone && !x.session.Hold(int64(len(c.Response().Body)), httpd.HasPriority(x.req.Path)) {
		return httpd.NoMemoryResponse(), nil
	}
	// The rest of a record should be committed with its write, so it must not wait for that.
	twoSteps := x.key != nil && c.AwaitsID()
	id, outcome, err := x.submit(ctx, prepared, x.wait != waitNone && !twoSteps)
	if err != nil {
		x.used.maps = tx.MapsRead()
		return nil, submitError(err)
	}
	x.server.records.add(recorded)
	if id.View != x.sess.view {
		// The transaction was ordered, but after an election that the session did not
		// see.
		resp := x.inconsistentResponse(id.View)
		resp.Header.Set(txHeader, id.String())
		return resp, nil
	}
	c.Ordered(id)
	x.sess.noteSeen(id)
	resp := withStatus(c)
	if twoSteps {
		x.rememberFinal(c, id)
		return x.respondWritten(ctx, resp, id), nil
	}
	if x.wait != waitNone {
		return x.respondCommitted(ctx, resp, id, outcome), nil
	}
	return resp, nil
}

// checkWrites returns the client's error for writes that no primary would order.
func (x *execution) checkWrites(prepared *apply.Prepared) error {
	err := x.mount.mayWrite(prepared.WriteSet(), x.key)
	if err != nil {
		return err
	}
	most := x.server.cfg.TransactionSizeMax
	if most > 0 && prepared.Size() > most && !x.mount.node {
		return synod.Errorf(413, synod.CodeTransactionTooLarge,
			"Nothing was written: the transaction writes %d bytes; the maximum is %d (ledger.max_transaction_size).", prepared.Size(), most)
	}
	return submitError(prepared.Refused())
}

// mayWrite allows an application to write only to its own maps. Scripts get an error at the
// write itself. A native application may have let a user choose the name of the map. The
// service's own maps decide about permissions and must be valid on all nodes.
func (m *mount) mayWrite(ws *kv.WriteSet, key *idempotency.Key) error {
	if m.node || m.governs {
		return nil
	}
	for i := range ws.Maps {
		name := ws.Maps[i].Name
		if kind := tables.Access(name); kind.Category != tables.Application && !key.IsRecord(&ws.Maps[i]) {
			return synod.Errorf(403, synod.CodeAuthorizationFailed,
				"Nothing was written: the map %s belongs to the service (%s), and applications can only read it.", kv.QuoteName(name), kind.Category)
		}
	}
	return nil
}

// withStatus sets the default status if the response has none.
func withStatus(c *app.Context) *app.Response {
	resp := c.Response()
	if resp.Status == 0 {
		resp.Status = 200
		if resp.Body == nil && !c.Endpoint.Command {
			resp.Status = 204
		}
	}
	return resp
}

// submitError returns the client's error for a transaction that was refused. Conflicts stay
// unchanged, so that the transaction runs again.
func submitError(err error) error {
	if errors.Is(err, apply.ErrTooLarge) {
		return synod.Errorf(413, synod.CodeTransactionTooLarge, "Nothing was written: %s.", err)
	}
	if errors.Is(err, apply.ErrRefused) {
		return synod.Errorf(400, synod.CodeInvalidInput, "Nothing was written: %s.", err)
	}
	if errors.Is(err, consensus.ErrTooMuch) {
		return tooManyPending()
	}
	if errors.Is(err, consensus.ErrFull) {
		return synod.Errorf(503, synod.CodeTooManyPendingTransactions, "The node's disk is full, or it cannot open a file: nothing was written. Retry later; /node/metrics has the reason under paused.")
	}
	if errors.Is(err, consensus.ErrNotPrimary) || errors.Is(err, consensus.ErrDropped) || errors.Is(err, consensus.ErrStopped) {
		return synod.Errorf(503, synod.CodeTransactionReplicationFailed, "Transaction failed to replicate: %s. Retry it.", err)
	}
	return err
}

// Accepts reports whether an interface serves an endpoint. template is the declared path
// of the endpoint.
func (s *Server) Accepts(name, template string) bool { return s.accepts(name, "", template) }

func (s *Server) accepts(name, prefix, template string) bool {
	patterns, listed := s.cfg.Accepted[name]
	if !listed {
		return !s.cfg.Unsecured[name]
	}
	template = prefix + template
	for _, p := range patterns {
		if p.MatchString(template) {
			return true
		}
	}
	return false
}
