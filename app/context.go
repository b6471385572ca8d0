package app

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"time"

	"synod"
)

// Context is one attempt to respond to a request. It has the request, the caller, the
// transaction and the response. It belongs to the goroutine that runs the handler. Do not
// use it after the handler has returned.
type Context struct {
	// Request is the request; Caller is nil for an endpoint without policies.
	Request *Request
	Caller  *Caller
	// Endpoint is the called endpoint, and Prefix is the prefix of the front end ("/app").
	Endpoint *Endpoint
	Prefix   string

	ctx         context.Context
	tx          Tx
	params      []Param
	resp        Response
	node        Node
	clock       func() time.Time // see SetClock
	claims      [32]byte
	applyWrites *bool
	ordered     func(synod.TxID) error
	final       Header  // see SetFinalHeader
	feed        Feed    // zero unless the response is a change feed
	present     Present // see SetPresent
	asksOnly    bool    // see AskOnly
	provisional bool
	held        bool // see HoldUntilCommitted
	script      scriptTime
	cause       error // see SetCause
}

// NewContext returns a Context. It is for front ends and tests.
func NewContext(ctx context.Context, req *Request, tx Tx, e *Endpoint, params []Param) *Context {
	return &Context{Request: req, Endpoint: e, ctx: ctx, tx: tx, params: params}
}

// Context returns the context with the request's deadline and cancellation.
func (c *Context) Context() context.Context { return c.ctx }

// Tx returns the transaction, or nil for a command.
func (c *Context) Tx() Tx { return c.tx }

// WithoutConflicts calls read, whose reads of the transaction cause no conflict with later writes. So what it
// has read can be out of date when the transaction is ordered. Use it where that does no harm, as for a quota.
func (c *Context) WithoutConflicts(read func()) {
	if tx, ok := c.tx.(interface{ WithoutConflicts(func()) }); ok {
		tx.WithoutConflicts(read)
		return
	}
	read()
}

// Params returns the values of the path template, undecoded, in order.
func (c *Context) Params() []Param { return c.params }

// Path returns the percent-decoded value of a path parameter, or "".
func (c *Context) Path(name string) string {
	raw := c.RawPath(name)
	if s, err := url.PathUnescape(raw); err == nil {
		return s
	}
	return raw
}

// RawPath returns the value of a path parameter as received, or "".
func (c *Context) RawPath(name string) string {
	for _, p := range c.params {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// Query returns the first value of a query parameter, and whether the parameter is present.
func (c *Context) Query(name string) (string, bool) { return c.Request.QueryValue(name) }

// Status sets the HTTP status; the default is 200, or 204 without a body.
func (c *Context) Status(code int) { c.resp.Status = code }

// SetHeader sets a response header.
func (c *Context) SetHeader(name, value string) { c.resp.Header.Set(name, value) }

// Bytes responds with a body of the given content type.
func (c *Context) Bytes(contentType string, body []byte) {
	c.resp.Header.Set("content-type", contentType)
	c.resp.Body = body
}

// Text responds with text/plain.
func (c *Context) Text(s string) { c.Bytes("text/plain", []byte(s)) }

// JSON responses with v as compact JSON. Objects should be maps, or structs
// with their fields in alphabetical order: CCF's clients compare text. A
// client that does not accept JSON gets 406 UnsupportedContentType, and an invalid Accept
// header 400 InvalidHeaderValue.
func (c *Context) JSON(v any) error {
	if accept := c.Request.Header.Get("accept"); accept != "" {
		if err := takesJSON(accept); err != nil {
			return err
		}
	}
	b, err := MarshalJSON(v)
	if err != nil {
		return err
	}
	c.Bytes("application/json", b)
	return nil
}

// Claim attaches a digest to the transaction. Receipts of the transaction prove it.
func (c *Context) Claim(digest [32]byte) { c.claims = digest }

// Claims returns the digest set with Claim, or zeros.
func (c *Context) Claims() [32]byte { return c.claims }

// SetApplyWrites keeps or drops the writes, regardless of the status.
func (c *Context) SetApplyWrites(apply bool) { c.applyWrites = &apply }

// AppliesWrites reports whether the writes are kept: as set with SetApplyWrites, otherwise
// only for a 2xx status.
func (c *Context) AppliesWrites() bool {
	if c.applyWrites != nil {
		return *c.applyWrites
	}
	return c.resp.Status == 0 || c.resp.Status >= 200 && c.resp.Status < 300
}

// HoldUntilCommitted keeps the response in the node until the service has committed what the handler has written. If it
// writes nothing, what it has read must be committed and current. That is the default timing, but after this call neither
// the caller's headers nor the host's setting can choose another. Use it for a response that cannot be taken back, such as a key.
func (c *Context) HoldUntilCommitted() { c.held = true }

// IsHeld reports whether HoldUntilCommitted was called. It is for front ends.
func (c *Context) IsHeld() bool { return c.held }

// SetCause records the exception for which a script has made its own error response. It is for the script engine.
func (c *Context) SetCause(err error) { c.cause = err }

// Cause returns the error set with SetCause, or nil. It is for front ends.
func (c *Context) Cause() error { return c.cause }

// ForcedWrites returns the value set with SetApplyWrites, or nil.
func (c *Context) ForcedWrites() *bool { return c.applyWrites }

// OnOrdered registers a function that runs when the transaction has its ID, before the
// response is sent; f can put the ID into the response. It runs only if the handler's writes are
// kept. The transaction is ordered, not yet committed. An error of f does not undo the
// writes: the response is then 500 InternalError with the transaction's ID (CCF:
// include/ccf/endpoint_registry.h, locally committed functions).
func (c *Context) OnOrdered(f func(id synod.TxID) error) { c.ordered = f }

// SetFinalHeader sets a response header when the transaction has its ID, which replaces each {txid}
// in value. Like OnOrdered, it has an effect only if the handler's writes are kept.
func (c *Context) SetFinalHeader(name, value string) { c.final.Set(name, value) }

// FinalHeaders returns the fields set with SetFinalHeader. It is for front ends.
func (c *Context) FinalHeaders() Header { return c.final }

// AwaitsID reports whether a function is registered with OnOrdered. It is for front ends.
func (c *Context) AwaitsID() bool { return c.ordered != nil }

// Ordered sets the final headers, and runs the function registered with OnOrdered. It is for front ends.
func (c *Context) Ordered(id synod.TxID) {
	const header = "x-ms-ccf-transaction-id"
	c.SetHeader(header, id.String()) // the handler may name another transaction
	for _, f := range c.final {
		c.SetHeader(f.Name, strings.ReplaceAll(f.Value, "{txid}", id.String()))
	}
	if c.ordered == nil {
		return
	}
	if err := c.ordered(id); err != nil {
		c.resp = Response{}
		reason := "the application failed"
		meant, isMeant := errors.AsType[*synod.Error](err)
		if isMeant { // the text of any other error may be private
			reason = meant.Message
		}
		c.Fail(synod.Errorf(500, synod.CodeInternalError, "Failed to execute local commit handler func: %s", reason))
		c.SetHeader(header, id.String())
	}
}

// Response returns the response. Front ends read it after the handler has returned.
func (c *Context) Response() *Response { return &c.resp }

// Fail replaces status and body of the response with those of an error. Header fields stay.
func (c *Context) Fail(e *synod.Error) {
	body, err := e.MarshalJSON()
	if err != nil {
		panic(err) // strings only: cannot fail
	}
	keep := c.resp.Header
	c.resp = Response{Status: e.Status, Header: keep, Body: body}
	c.resp.Header.Set("content-type", "application/json")
	if e.Code == synod.CodeHistoryGone {
		c.resp.Header.Set(HorizonHeader, c.Horizon().String())
	}
}
