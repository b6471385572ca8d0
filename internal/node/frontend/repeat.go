package frontend

import (
	"errors"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/idempotency"
	"synod/internal/store/kv"
)

// replayedHeader marks the response to a repeated write.
const replayedHeader = "x-synod-replayed"

// finishWithin is how long after its write an unfinished record may still get its response.
const finishWithin = 5 * time.Second

// findFirst looks up the idempotency key of an authenticated request. It returns the record of the
// first request with this key, or nil if the handler must run.
func (x *execution) findFirst(c *app.Context, tx *kv.Tx) (*idempotency.Record, error) {
	if x.mount.node || x.mount.governs || tx == nil || c.Endpoint.Mode != app.ReadWrite {
		return nil, nil
	}
	key, err := idempotency.KeyOf(c, x.path)
	if key == nil {
		return nil, err
	}
	first, err := key.Find(tx)
	if first != nil && key.Guessable {
		// The application may know the key itself, and respond without a write.
		x.repeats = true
		return nil, nil
	}
	if first == nil && err == nil {
		x.key = key
	}
	return first, err
}

// isExpired reports whether an error says that the first attempt may have written.
func isExpired(err error) bool {
	e, ok := errors.AsType[*synod.Error](err)
	return ok && e.Code == synod.CodeIdempotencyKeyExpired
}

// remember adds the record of the request's key, if it has one, to a transaction with writes. It
// returns the record's weight.
func (x *execution) remember(c *app.Context, tx *kv.Tx) (int, error) {
	switch {
	case x.repeats:
		return 0, synod.Errorf(409, synod.CodeIdempotencyKeyTooShort,
			"Nothing was written: a request with this content and Idempotency-Key was executed before, perhaps for somebody else. "+
				"A caller without an identity, or with a signed message, gets the first response only with a random key of 16 or more characters.")
	case x.key == nil:
		return 0, nil
	case x.server.records.full():
		return 0, tooManyPending()
	}
	if !c.AwaitsID() {
		withStatus(c)
	}
	return x.key.Put(tx, c, x.server.cfg.Now()), nil
}

// rememberFinal stores a response that was completed after its transaction was ordered. If this
// fails, a repeat learns that the write was executed, but not its response.
func (x *execution) rememberFinal(c *app.Context, id synod.TxID) {
	s := x.server
	tx := s.cfg.Store.Begin()
	defer tx.Release()
	// After a rollback, another attempt may have written the record at the same seqno.
	if view, ok := s.viewOf(tx, id.SeqNo); !ok || view != id.View {
		return
	}
	if weight := x.key.Finish(tx, id.SeqNo, c.Response()); weight > 0 && s.submitOwn(tx) == nil {
		s.records.add(weight)
	}
}

// viewOf returns the view of a transaction in the snapshot of tx.
func (s *Server) viewOf(tx *kv.Tx, seqno synod.SeqNo) (synod.View, bool) {
	view, ok := s.cfg.Node.ViewOf(seqno)
	if role := s.cfg.Replica.Role(); !ok && role.Leading && role.View == tx.ReadVersion().View {
		view, ok = role.View, true // the store has a batch a moment before the replica reports it
	}
	return view, ok && !tx.Undone()
}

// replay responds to a repeated write with the response and the transaction ID of the first one.
func (x *execution) replay(c *app.Context, first *idempotency.Record, tx *kv.Tx) *app.Response {
	view, ok := x.server.viewOf(tx, first.SeqNo)
	finishing := first.State == idempotency.Unfinished && view == x.sess.view && x.server.cfg.Now().Sub(first.Time).Abs() < finishWithin
	if !ok || finishing {
		resp := failure(synod.Errorf(503, synod.CodeNodeBusy, "The first request with this Idempotency-Key is still in progress. Retry it."))
		resp.Header.Set("retry-after", "1")
		return resp
	}
	tx.Release()
	id, resp := synod.TxID{View: view, SeqNo: first.SeqNo}, c.Response()
	*resp = *first.Response
	if first.State != idempotency.Kept {
		c.Fail(synod.Errorf(409, synod.CodeResponseNotKept,
			"The request was executed as transaction %s. Its response was not kept: it was a stream, had more than %d bytes, or was lost with its primary.",
			id, idempotency.ResponseMax))
	}
	if !first.Ordered {
		for _, f := range first.Final {
			c.SetFinalHeader(f.Name, f.Value)
		}
		c.Ordered(id)
	}
	resp.Header.Set(replayedHeader, "true")
	return x.respondWritten(c.Context(), resp, id)
}
