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
)

// waitMax is the longest time for which a response waits until its transaction is committed.
const waitMax = 10 * time.Second

// wait is the value of the header x-synod-wait.
type wait int

const (
	waitNone wait = iota
	waitCommitted
	waitReceipt
)

func waitMode(req *app.Request) (wait, error) {
	switch v := req.Header.Get("x-synod-wait"); v {
	case "":
		return waitNone, nil
	case "committed":
		return waitCommitted, nil
	case "receipt":
		return waitReceipt, nil
	default:
		return waitNone, synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"The header x-synod-wait is %q: use committed or receipt.", v)
	}
}

// outcome is the result of waiting for a transaction.
type outcome struct {
	status synod.TxStatus
	proof  *consensus.Proof
}

// submit orders a transaction. If the request asks for it, submit also waits for the
// commit.
func (x *execution) submit(ctx context.Context, p *apply.Prepared) (synod.TxID, outcome, error) {
	if !x.server.writes.begin() {
		return synod.TxID{}, outcome{}, consensus.ErrStopped
	}
	defer x.server.writes.end()
	if x.wait == waitNone {
		id, err := x.server.cfg.Replica.Submit(p)
		return id, outcome{}, err
	}
	limit := waitMax
	if x.waitLimit != 0 {
		limit = min(limit, x.waitLimit)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	id, status, proof, err := x.server.cfg.Replica.SubmitAndWait(ctx, p, x.wait == waitReceipt)
	return id, outcome{status, proof}, err
}

// respondCommitted completes a response that has waited for the commit of its transaction, or
// until the time limit. The header x-synod-status has the status of the transaction. With
// receipt, the header x-synod-receipt has the receipt as compact JSON. The body is the
// handler's.
func (x *execution) respondCommitted(ctx context.Context, resp *app.Response, id synod.TxID, o outcome) *app.Response {
	s := x.server
	resp.Header.Set("x-synod-status", string(o.status))
	if o.status == synod.TxInvalid {
		fail := failure(synod.Errorf(503, synod.CodeTransactionReplicationFailed,
			"The transaction %s was not committed: the service elected another primary. Retry it.", id))
		fail.Header = append(fail.Header, app.Field{Name: txHeader, Value: id.String()},
			app.Field{Name: "x-synod-status", Value: string(o.status)})
		return fail
	}
	if o.status == synod.TxCommitted && x.wait == waitReceipt {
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
