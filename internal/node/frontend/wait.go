package frontend

import (
	"bytes"
	"context"
	"log/slog"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/consensus/apply"
	"synod/internal/node/httpd"
	"synod/internal/store/kv"
)

// waitMax is the longest time for which a response waits until its transaction is committed. The commit goes
// on after it. It does not grow for a large write: clients would give up, and not learn the transaction's ID.
const waitMax = 10 * time.Second

// The headers of a response that has waited.
const (
	statusHeader = "x-synod-status" // of the transaction that the request wrote, or else read
	wroteHeader  = "x-synod-wrote"  // "nothing"; absent after a write
)

// outcome is the result of waiting for a transaction.
type outcome struct {
	status synod.TxStatus
	proof  *consensus.Proof
}

// submit orders a transaction, and may also wait for its commit.
func (x *execution) submit(ctx context.Context, p *apply.Prepared, waits bool) (synod.TxID, outcome, error) {
	if !x.server.writes.begin() {
		return synod.TxID{}, outcome{}, consensus.ErrStopped
	}
	defer x.server.writes.end()
	if x.mount.isApplication() {
		held := x.server.turns.admit(p.WriteSet(), x.turn)
		if held != nil {
			return x.submitHeld(ctx, p, held, waits)
		}
	}
	if !waits {
		id, err := x.server.cfg.Replica.Submit(p)
		return id, outcome{}, err
	}
	ctx, cancel := x.withWaitLimit(ctx)
	defer cancel()
	id, status, proof, err := x.server.cfg.Replica.SubmitAndWait(ctx, p, x.needsProof())
	return id, outcome{status, proof}, err
}

// submitHeld is submit for a write that others wait for. They go on as soon as it is ordered.
func (x *execution) submitHeld(ctx context.Context, p *apply.Prepared, held *heldWrite, waits bool) (synod.TxID, outcome, error) {
	id, err := x.server.cfg.Replica.Submit(p)
	x.server.turns.release(held)
	if err != nil {
		return id, outcome{}, err
	}
	x.turn.end()
	if !waits {
		return id, outcome{}, nil
	}
	return id, x.waitCommitted(ctx, id, x.needsProof()), nil
}

func (x *execution) needsProof() bool { return x.wait == waitReceipt || x.wantsProofs() }

func (x *execution) withWaitLimit(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := waitMax
	if x.waitLimit != 0 {
		// Attempts and turns have used a part of the limit. A late write still gets a moment to commit.
		left := max(x.waitLimit-time.Since(x.arrived), x.waitLimit/20)
		limit = min(limit, left)
	}
	return x.whileWanted(ctx, limit)
}

// await waits for the commit of a transaction that is ordered. If the node has no memory to keep
// resp meanwhile, it returns a refusal.
func (x *execution) await(ctx context.Context, resp *app.Response, id synod.TxID, wantProof bool) (o outcome, refusal *app.Response) {
	x.turn.end()
	if x.server.cfg.Replica.Status(id) == synod.TxCommitted {
		return outcome{status: synod.TxCommitted}, nil
	}
	x.leavePlace()
	if !x.session.Hold(int64(len(resp.Body)), httpd.HasPriority(x.req.Path)) {
		return outcome{}, httpd.NoMemoryResponse()
	}
	return x.waitCommitted(ctx, id, wantProof), nil
}

// waitCommitted waits for the commit of a transaction, or until the time limit.
func (x *execution) waitCommitted(ctx context.Context, id synod.TxID, wantProof bool) outcome {
	replica := x.server.cfg.Replica
	ctx, cancel := x.withWaitLimit(ctx)
	defer cancel()
	status, proof, err := replica.WaitCommitted(ctx, id, wantProof)
	if err != nil {
		status = replica.Status(id)
	}
	return outcome{status, proof}
}

// respondWritten completes the response to a write that is ordered. Unless the timing is early, it
// waits for the commit.
func (x *execution) respondWritten(ctx context.Context, resp *app.Response, id synod.TxID) *app.Response {
	if x.wait == waitNone {
		return resp
	}
	o, refusal := x.await(ctx, resp, id, x.needsProof())
	if refusal != nil { // it would say that nothing was written
		o.status = x.server.cfg.Replica.Status(id)
	}
	return x.respondCommitted(ctx, resp, id, o)
}

// respondUnwritten completes the response to a request that wrote nothing. Unless the timing is early, the
// response leaves only if the state that was read is committed and current. tx may be nil, and is not used any more.
func (x *execution) respondUnwritten(ctx context.Context, resp *app.Response, tx *kv.Tx) *app.Response {
	needsConfirmation := x.linearizable && x.snapshot == nil
	// Governance responds to a repeated ballot or withdrawal as it did to the first, whose write may not be committed.
	mayRepeat := x.mount.governs && x.wait != waitNone && x.trace.handled && x.trace.endpoint.Mode == app.ReadWrite
	if !x.isWaitAsked && !needsConfirmation && !mayRepeat || tx == nil && x.mount.node { // a command of the node can write by other means
		return resp
	}
	hasRead := tx != nil && tx.Touched()
	if hasRead {
		id := tx.ReadVersion()
		tx.Release()
		o, refusal := x.await(ctx, resp, id, false)
		switch {
		case refusal != nil:
			return refusal
		case o.status != synod.TxCommitted:
			return withheld(id, o.status, false)
		case x.isWaitAsked && !resp.Header.Has(txHeader):
			resp.Header.Set(txHeader, id.String())
		}
	}
	if needsConfirmation && (hasRead || x.trace.handled) { // a handler can also read an index or the history
		refusal := x.confirmPrimary(ctx, resp)
		if refusal != nil {
			return refusal
		}
	}
	if x.isWaitAsked {
		resp.Header.Set(statusHeader, string(synod.TxCommitted))
		resp.Header.Set(wroteHeader, "nothing")
	}
	return resp
}

// withheld returns the error that replaces a response whose transaction, written or read, is not committed.
func withheld(id synod.TxID, status synod.TxStatus, wrote bool) *app.Response {
	var resp *app.Response
	switch {
	case status == synod.TxInvalid:
		resp = failure(synod.Errorf(503, synod.CodeTransactionReplicationFailed,
			"The transaction %s was not committed: the service elected another primary. Retry it.", id))
	case wrote:
		// Microsoft's SDKs repeat a POST after 408, 429 and most errors from 500 on, and would write twice.
		resp = failure(synod.Errorf(424, synod.CodeTransactionOutcomeUnknown,
			"The outcome of transaction %s is unknown: it was not committed in time, and may still be committed. "+
				"Ask for its status before you repeat the request.", id))
	default:
		resp = retryLater(synod.Errorf(503, synod.CodeInternalError,
			"The state that the request has read, transaction %s, was not committed in time. Nothing was written. %s", id, readLocally))
	}
	resp.Header.Set(txHeader, id.String())
	resp.Header.Set(statusHeader, string(status))
	if !wrote {
		resp.Header.Set(wroteHeader, "nothing")
	}
	return resp
}

// withheldIfPending is for the response of a primary of 0.6.0, which sends the handler's response at the time limit.
func withheldIfPending(resp *app.Response) *app.Response {
	status := synod.TxStatus(resp.Header.Get(statusHeader))
	if status == "" || status == synod.TxCommitted {
		return resp
	}
	id, _ := synod.ParseTxID(resp.Header.Get(txHeader)) // a node sets both headers
	return withheld(id, status, !resp.Header.Has(wroteHeader))
}

// respondCommitted completes a response that has waited for the commit of its transaction, or
// until the time limit. The header x-synod-status has the status of the transaction. With
// receipt, the header x-synod-receipt has the receipt as compact JSON.
func (x *execution) respondCommitted(ctx context.Context, resp *app.Response, id synod.TxID, o outcome) *app.Response {
	s := x.server
	if o.status != synod.TxCommitted {
		refusal := withheld(id, o.status, true)
		if x.isOfLastRelease && refusal.Status == 424 {
			refusal.Status = 504
		}
		return refusal
	}
	resp.Header.Set(statusHeader, string(o.status))
	x.addProofs(ctx, resp, id, o.proof)
	if x.wait == waitReceipt {
		receipt, err := s.cfg.Receipt(id, o.proof)
		if err != nil {
			// The response still reports the committed write. The client can ask for the
			// receipt again.
			s.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "failed to create a receipt", slog.String("tx", id.String()), slog.String("err", err.Error()))
			return resp
		}
		resp.Header.Set("x-synod-receipt", string(bytes.TrimSpace(receipt)))
	}
	return resp
}
