package ledgerapp

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/ledgerapp/wire"
)

// An entry is one transaction, and a handler writes only one. So the interceptor turns a batch into several
// requests to batchPath: a check without a body, and then one for each line. stepHeader tells them apart.
// Clients cannot send it. Each step is also authenticated, authorized and checked like a single entry.
const (
	batchPath  = "/batches"
	stepHeader = "x-synod-batch-step"
	stepCheck  = "check"
	stepLine   = "line"
)

// A batch waits for a busy primary, for at most pausesMax pauses. If it failed, its retry would duplicate lines.
const (
	pause     = 50 * time.Millisecond
	pausesMax = 100
)

type batchQuery struct {
	Version    string `query:"api-version,optional"`
	Collection string `query:"collectionId,optional"`
	Tags       string `query:"tags,optional"`
	Format     string `query:"format,optional"`
}

// batchResult says that all entries of a batch are committed. Those of other writers can lie between them.
type batchResult struct {
	CollectionID string `json:"collectionId"`
	Entries      int    `json:"entries"`
	First        string `json:"firstTransactionId,omitempty"`
	Last         string `json:"lastTransactionId,omitempty"`
	State        string `json:"state"`
}

// runStep handles one of the requests that appendBatch makes.
func runStep(c *app.Context, in batchQuery) (none app.None, err error) {
	single := newEntry{inCollection: inCollection{Collection: in.Collection}, Tags: in.Tags, Contents: string(c.Request.Body)}
	e, err := single.entry()
	if err != nil {
		return none, err
	}
	switch c.Request.Header.Get(stepHeader) {
	case stepCheck:
		return none, nil
	case stepLine:
		_, err = writeEntry(c, e)
		return none, err
	}
	return none, synod.Errorf(404, synod.CodeResourceNotFound, "Nothing was written. Spell the path as /app%s.", batchPath)
}

// appendBatch responds with 200 only if all lines are committed, and with a status below 500 only if none is written.
func (f *front) appendBatch(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
	b := batch{req: req, next: next}
	resp := next(b.step(b.header(stepCheck), nil))
	if resp.Status != 204 {
		return unwritten(resp)
	}
	if err := checkBatchHeaders(req.Header); err != nil {
		return refusal(err)
	}
	body, release, err := f.unpacker.unpack(req)
	defer release()
	if err != nil {
		return refusal(err)
	}
	lines, count, err := linesOf(req, body)
	if err != nil {
		return refusal(err)
	}
	b.count = count
	resp = b.write(lines)
	if resp.Status == 200 {
		f.counters.batchEntries.Add(int64(count))
	} else if errorIn(resp).Code == wire.CodeOutcomeUnknown {
		f.counters.interruptedBatches.Add(1)
	}
	return resp
}

// unwritten returns the response to a batch that failed before its first line. Shippers drop a batch after a 404,
// so a cause that will pass gets a 503.
func unwritten(resp *app.Response) *app.Response {
	cause := errorIn(resp)
	switch {
	case cause.Code == synod.CodeFrontendNotOpen:
		fail(resp, synod.Errorf(503, cause.Code, "Nothing was written: the ledger is not open on this node yet. Retry the batch."))
	case resp.Status == 404 && strings.HasPrefix(cause.Message, "Unknown path"):
		fail(resp, synod.Errorf(503, synod.CodeNodeCannotHandleRequest,
			"Nothing was written: the primary is of an older release, which takes no batches. Retry after its upgrade."))
	case resp.Status == 504:
		fail(resp, synod.Errorf(503, synod.CodeNodeCannotHandleRequest, "Nothing was written: the primary did not respond. Retry the batch."))
	}
	return resp
}

// checkBatchHeaders refuses headers whose promise a batch cannot keep.
func checkBatchHeaders(h app.Header) *synod.Error {
	switch wait := h.Get(waitHeader); {
	case h.Get("idempotency-key") != "":
		return synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"Nothing was written: an Idempotency-Key covers one transaction, and a batch has many. Leave it out, or use synod entry import, which writes each line once.")
	case wait != "" && wait != "committed":
		return synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"Nothing was written: the header %s is %.40q, but a batch always waits for its commit, and has no receipt. Leave it out.", waitHeader, wait)
	}
	return nil
}

// batch is one request to batchPath, with its progress.
type batch struct {
	req  *app.Request
	next func(*app.Request) *app.Response

	count       int // lines in all
	ordered     int // lines that have a transaction
	first, last synod.TxID
	pauses      int
}

// header returns the header of a step. Of the client's, it has only the credentials.
func (b *batch) header(step string) app.Header {
	h := slices.DeleteFunc(slices.Clone(b.req.Header), func(f app.Field) bool { return f.Name != "authorization" })
	h.Set(stepHeader, step)
	return h
}

func (b *batch) step(h app.Header, body []byte) *app.Request {
	req := *b.req
	req.Header = h
	req.Body = body
	return &req
}

// write appends the lines in order, and waits for the last one. The transactions of one view are committed in
// their order, so the commit of the last line proves that of all lines in its view.
func (b *batch) write(lines lines) *app.Response {
	resp, header := &app.Response{}, b.header(stepLine)
	for _, contents := range lines {
		if b.ordered == b.count-1 {
			header = b.header(stepLine)
			header.Set(waitHeader, "committed")
		}
		resp = b.send(b.step(header, contents))
		id, err := synod.ParseTxID(resp.Header.Get(app.TransactionHeader))
		switch {
		case resp.Status >= 300 && resp.Status < 500 && b.ordered == 0:
			return unwritten(resp)
		case resp.Status == 503 && b.ordered == 0 && errorIn(resp).Code == synod.CodeTooFewVoters:
			return resp
		case resp.Status == 507 && b.ordered == 0:
			return resp
		case resp.Status != 204 || err != nil:
			return b.interrupted(resp, errorIn(resp).Message)
		case b.ordered == 0:
			b.first = id
		case id.View != b.first.View:
			return b.interrupted(resp, "The service elected another primary.")
		}
		b.last = id
		b.ordered++
	}
	if b.count > 0 && synod.TxStatus(resp.Header.Get(statusHeader)) != synod.TxCommitted {
		resp.Status = 504
		return b.interrupted(resp, "The last one is not committed yet.")
	}
	return b.committed(resp)
}

// send runs a step, and repeats it while the primary refuses it for its load.
func (b *batch) send(step *app.Request) *app.Response {
	for {
		resp := b.next(step)
		if b.pauses == pausesMax || !isRefusedForLoad(resp) {
			return resp
		}
		b.pauses++
		time.Sleep(pause)
	}
}

// isRefusedForLoad reports whether a step has written nothing, and may succeed later. If the response ends the
// connection, the client has left, or the node stops.
func isRefusedForLoad(resp *app.Response) bool {
	if resp.Status != 503 || resp.Close {
		return false
	}
	code := errorIn(resp).Code
	return code == synod.CodeTooManyPendingTransactions || code == synod.CodeNodeBusy
}

// committed turns the response of the last step into that of the batch.
func (b *batch) committed(resp *app.Response) *app.Response {
	collection, _ := b.req.QueryValue("collectionId")
	out := batchResult{CollectionID: cmp.Or(collection, wire.DefaultCollection), Entries: b.count, State: wire.Committed}
	if b.count > 0 {
		out.First = b.first.String()
		out.Last = b.last.String()
	}
	resp.Status = 200
	resp.Body, _ = app.MarshalJSON(out) // it has only strings and a number
	resp.Header.Set("content-type", "application/json")
	return resp
}

// interrupted turns the response of a step into that of a batch of which any part may be committed.
func (b *batch) interrupted(resp *app.Response, cause string) *app.Response {
	e := synod.Errorf(503, wire.CodeOutcomeUnknown, "The batch is not confirmed: %d of its %d entries got a transaction", b.ordered, b.count)
	if b.ordered > 0 {
		e.Message += ", from " + b.first.String() + " to " + b.last.String()
	}
	if b.ordered < b.count {
		e.Message += ", and perhaps the next one"
	}
	e.Message += ". " + strings.TrimSuffix(cause, ".") + ". Send the batch again; this duplicates those of its entries that get committed."
	// Clients repeat a 503 by themselves. With a full store, each repeat would duplicate the first lines.
	if resp.Status == 504 || resp.Status == 507 {
		e.Status = resp.Status
	}
	out := refusal(e) // without the step's transaction and status, which would seem to be the batch's
	if resp.Status == 507 {
		out.Header.Set("retry-after", resp.Header.Get("retry-after"))
	}
	out.Close = resp.Close
	return out
}
