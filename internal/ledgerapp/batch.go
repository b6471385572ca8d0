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
// requests to batchPath: a check without a body, and then one for each entry. stepHeader tells them apart.
// Clients cannot send it. Each step is also authenticated, authorized and checked like a single entry.
const (
	batchPath  = "/batches"
	stepHeader = "x-synod-batch-step"
	stepCheck  = "check"
	stepLine   = "line"
	stepKeyed  = "keyed" // see batchKey
)

// A batch waits for a busy primary, for at most pausesMax pauses. If it failed, its retry would duplicate lines.
const (
	pause     = 50 * time.Millisecond
	pausesMax = 100
)

// cheapMax is the size in bytes up to which a batch is split before its sender is known. See isCheap.
const cheapMax = 256 << 10

type batchQuery struct {
	Version    string `query:"api-version,optional"`
	Collection string `query:"collectionId,optional"`
	Tags       string `query:"tags,optional"`
	Format     string `query:"format,optional"`
	Packed     bool   `query:"packed,optional"`
}

// batchResult says that all entries of a batch are committed. Those of other writers can lie between them.
type batchResult struct {
	CollectionID string `json:"collectionId"`
	Entries      int    `json:"entries"`
	First        string `json:"firstTransactionId,omitempty"`
	Last         string `json:"lastTransactionId,omitempty"`
	Lines        int    `json:"lines,omitempty"` // only if they are packed
	State        string `json:"state"`
}

// runStep handles one of the requests that appendBatch makes.
func runStep(c *app.Context, in batchQuery) (none app.None, err error) {
	step, contents := c.Request.Header.Get(stepHeader), c.Request.Body
	if step == stepKeyed {
		contents = withoutDigest(contents)
	}
	single := newEntry{inCollection: inCollection{Collection: in.Collection}, Tags: in.Tags, Contents: string(contents)}
	e, err := single.entry()
	if err != nil {
		return none, err
	}
	switch step {
	case stepCheck:
		return none, nil
	case stepLine, stepKeyed:
		_, err = writeEntry(c, e)
		return none, err
	}
	return none, synod.Errorf(404, synod.CodeResourceNotFound, "Nothing was written. Spell the path as /app%s.", batchPath)
}

// appendBatch responds with 200 only if all lines are committed, and with a status below 500 only if none is written.
func (f *front) appendBatch(req *app.Request, next func(*app.Request) *app.Response) *app.Response {
	packed, _ := req.QueryValue("packed")
	b := batch{req: req, next: next, packed: packed == "true"}
	if !b.isCheap() {
		if resp := b.check(); resp != nil {
			return resp
		}
	}
	if err := checkBatchHeaders(req.Header, b.packed); err != nil {
		return b.refuse(err)
	}
	body, release, err := f.unpacker.unpack(req)
	defer release()
	if err != nil {
		return b.refuse(err)
	}
	lines, count, err := linesOf(req, body, b.packed)
	if err != nil {
		return b.refuse(err)
	}
	b.count = count
	b.key = keyOf(req, body)
	resp := b.write(entriesOf(lines, b.packed))
	if resp.Status == 200 {
		f.counters.batchEntries.Add(int64(b.entries))
		f.counters.shippers.add(req)
	} else if errorIn(resp).Code == synod.CodeTransactionOutcomeUnknown {
		f.counters.interruptedBatches.Add(1)
	}
	return resp
}

// unwritten returns the response to a batch that failed before its first line. Shippers drop a batch after a status
// below 500, so a cause that will pass gets a 503.
func unwritten(resp *app.Response) *app.Response {
	cause := errorIn(resp)
	switch {
	case cause.Code == synod.CodeFrontendNotOpen:
		fail(resp, synod.Errorf(503, cause.Code, "Nothing was written: the ledger is not open on this node yet. Retry the batch."))
	case resp.Status == 504, resp.Status == 424: // a follower has got no response to the check, which never writes
		fail(resp, synod.Errorf(503, synod.CodeNodeCannotHandleRequest, "Nothing was written: the primary did not respond. Retry the batch."))
		resp.Header.Delete(statusHeader)
	}
	return resp
}

// checkBatchHeaders refuses headers whose promise a batch cannot keep.
func checkBatchHeaders(h app.Header, packed bool) *synod.Error {
	switch wait := h.Get(waitHeader); {
	case h.Get(keyHeader) != "" && !packed: // a record for each line would push the first ones out before a retry
		return synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"Nothing was written: only a packed batch can have an Idempotency-Key, which synod proxy adds too. "+
				"Add packed=true to the query, leave the key out, or use synod entry import, which writes each line once.")
	case wait != "" && wait != "committed":
		return synod.Errorf(400, synod.CodeInvalidHeaderValue,
			"Nothing was written: the header %s is %.40q, but a batch always waits for its commit, and has no receipt. Leave it out.", waitHeader, wait)
	}
	return nil
}

// batch is one request to batchPath, with its progress.
type batch struct {
	req    *app.Request
	next   func(*app.Request) *app.Response
	packed bool
	key    *batchKey // nil without one

	count       int // lines in all
	ordered     int // lines that have a transaction
	entries     int // in which they are
	replayed    int // entries that an earlier request with the key has written
	first, last synod.TxID
	pauses      int
}

// isCheap reports whether the batch needs no check before its first entry, which is checked anyway. On a follower,
// that check would double the round trips of a pack.
func (b *batch) isCheap() bool {
	return b.packed && len(b.req.Body) <= cheapMax && encodingOf(b.req.Header) == ""
}

// check returns the refusal of the sender or of the query, or nil.
func (b *batch) check() *app.Response {
	resp := b.next(b.step(b.header(stepCheck), nil))
	if resp.Status != 204 {
		return unwritten(resp)
	}
	return nil
}

// refuse returns the response to a bad batch. Only writers learn its fault.
func (b *batch) refuse(fault *synod.Error) *app.Response {
	if b.isCheap() {
		return cmp.Or(b.check(), refusal(fault))
	}
	return refusal(fault)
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

// write appends the entries in order, and waits for the last one. The transactions of one view are committed in
// their order, so the commit of the last entry proves that of all entries in its view. A packed batch waits for each
// entry: they are few and large, and a retry can find some of them in earlier views.
func (b *batch) write(all entries) *app.Response {
	if b.count == 0 {
		return b.confirmEmpty()
	}
	var resp *app.Response
	for lines, contents := range all {
		waits := b.packed || b.ordered+lines == b.count
		resp = b.send(b.entryStep(contents, waits))
		id, err := synod.ParseTxID(resp.Header.Get(app.TransactionHeader))
		isPending := resp.Status == 424
		switch {
		case resp.Status >= 300 && resp.Status < 500 && !isPending && b.ordered == 0:
			return unwritten(resp)
		case resp.Status == 503 && b.ordered == 0 && hasNoEffect(resp):
			return resp
		case resp.Status == 507 && b.ordered == 0:
			return resp
		case resp.Status == 410 && b.replayed == b.entries: // the key has expired, so no retry can help
			return resp
		case resp.Status != 204 && !isPending || err != nil:
			return b.interrupted(resp, errorIn(resp).Message)
		case b.ordered == 0:
			b.first = id
		case id.View != b.first.View && !b.packed:
			return b.interrupted(resp, "The service elected another primary.")
		}
		b.last = id
		b.ordered += lines
		b.entries++
		if resp.Header.Has(replayedHeader) {
			b.replayed++
		}
		if isPending {
			resp.Status = 504 // a shipper drops its batch after a status below 500
			return b.interrupted(resp, "The last one is not committed yet.")
		}
	}
	return b.committed(resp)
}

// hasNoEffect reports whether a step with the status 503 has written nothing. A node says so with retry-after.
func hasNoEffect(resp *app.Response) bool {
	return resp.Header.Has("retry-after") || errorIn(resp).Code == wire.CodeNotSetUp
}

// entryStep returns the request that writes the next entry.
func (b *batch) entryStep(contents []byte, waits bool) *app.Request {
	step := b.step(b.header(stepLine), contents)
	step.Header.Set(waitHeader, "ordered")
	if waits {
		step.Header.Set(waitHeader, "committed")
	}
	if b.key != nil {
		b.key.addTo(step, b.entries)
	}
	return step
}

// confirmEmpty has the node say that a batch without lines wrote nothing. Verifying clients accept no success without that.
func (b *batch) confirmEmpty() *app.Response {
	header := b.header(stepCheck)
	header.Set(waitHeader, "committed")
	resp := b.next(b.step(header, nil))
	if resp.Status != 204 {
		return unwritten(resp)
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
	out := batchResult{CollectionID: cmp.Or(collection, wire.DefaultCollection), Entries: b.entries, State: wire.Committed}
	if b.count > 0 {
		out.First = b.first.String()
		out.Last = b.last.String()
	}
	if b.packed {
		out.Lines = b.count
	}
	resp.Status = 200
	resp.Body, _ = app.MarshalJSON(out) // it has only strings and numbers
	resp.Header.Set("content-type", "application/json")
	return resp
}

// interrupted turns the response of a step into that of a batch of which any part may be committed.
func (b *batch) interrupted(resp *app.Response, cause string) *app.Response {
	unit, next := "entries", "one"
	if b.packed {
		unit, next = "lines", "pack"
	}
	advice := "Send the batch again; this duplicates those of its entries that get committed."
	if b.key != nil {
		advice = "Send the batch again with the same Idempotency-Key; this writes only what is missing."
	}
	e := synod.Errorf(503, synod.CodeTransactionOutcomeUnknown, "The batch is not confirmed: %d of its %d %s got a transaction", b.ordered, b.count, unit)
	if b.ordered > 0 {
		e.Message += ", from " + b.first.String() + " to " + b.last.String()
	}
	if b.ordered < b.count {
		e.Message += ", and perhaps the next " + next
	}
	e.Message += ". " + strings.TrimSuffix(cause, ".") + ". " + advice
	// Clients repeat a 503 by themselves. With a full store, each repeat would duplicate the first lines.
	if resp.Status == 504 || resp.Status == 507 {
		e.Status = resp.Status
	}
	out := refusal(e) // without the step's transaction and status, which would seem to be the batch's
	if resp.Status == 507 {
		out.Header.Set("retry-after", resp.Header.Get("retry-after"))
	}
	if out.Status == 503 && b.key != nil {
		out.Header.Delete("retry-after") // with it, verifying clients would conclude that nothing was written
	}
	out.Close = resp.Close
	return out
}
