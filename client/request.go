package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"synod"
	"synod/internal/base/ctxtime"
)

// Headers of requests and responses.
const (
	headerTxID     = "x-ms-ccf-transaction-id"
	headerWait     = "x-synod-wait"
	headerStatus   = "x-synod-status"
	headerReceipt  = "x-synod-receipt"
	headerWrote    = "x-synod-wrote"
	headerReplayed = "x-synod-replayed"
)

// Wait selects when the service sends its response.
type Wait string

// The values of Wait.
const (
	WaitNone      Wait = ""          // the node's default, which is that of WaitCommitted unless its host has changed it
	WaitOrdered   Wait = "ordered"   // response once the transaction is ordered, when it can still be lost
	WaitCommitted Wait = "committed" // response once it is committed, at most 10 s
	WaitReceipt   Wait = "receipt"   // the same, with the receipt in the response
)

// Request is one request.
type Request struct {
	Method string // default GET
	Path   string // with query, such as /app/log/public?id=1
	Header http.Header
	Body   []byte
	Wait   Wait
	// BodyMax lowers the maximum size of the response's body, in bytes; 0 for DefaultBodyMax.
	BodyMax int
	// IgnoreLocation is for callers who do not trust the application. After a redirect, the request
	// goes only to the primary that the node itself names. The primary's own redirect is the response.
	IgnoreLocation bool
}

// Response is the response of the service.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
	// TxID is the transaction of the response; zero if it has none.
	TxID synod.TxID
	// TxStatus is the status of TxID, if the service has waited for the commit;
	// otherwise "".
	TxStatus synod.TxStatus
	// Receipt is the receipt's JSON when it was asked for, or nil.
	Receipt []byte
	// WroteNothing reports that a request that waited has changed nothing. TxID and TxStatus
	// then describe the state that it read.
	WroteNothing bool
	// Replayed reports that this is the response to an earlier request with the same
	// Idempotency-Key.
	Replayed bool
}

// ErrTooManyRedirects is the error for a request that was redirected too often.
var ErrTooManyRedirects = errors.New("too many redirects")

// ErrTooLarge is the error for a response body larger than Request.BodyMax.
var ErrTooLarge = errors.New("response body too large")

// errNotSent means that no part of a request was sent.
var errNotSent = errors.New("send request")

// errBadTxID means that the transaction ID of a response cannot be read.
var errBadTxID = errors.New("read the response's transaction ID")

// UnansweredError is the error for a request that was sent, but got no complete response.
// The service may have executed it.
type UnansweredError struct {
	Method, URL string
	Err         error // the cause
}

// Error returns the method, the address and the cause.
func (e *UnansweredError) Error() string {
	cause := e.Err
	if u, ok := errors.AsType[*url.Error](cause); ok {
		cause = u.Err // it repeats method and address
	}
	if errors.Is(cause, context.DeadlineExceeded) {
		return fmt.Sprintf("no response in time to %s %s", e.Method, e.URL)
	}
	return fmt.Sprintf("no response to %s %s: %s", e.Method, e.URL, cause)
}

// Unwrap returns the cause.
func (e *UnansweredError) Unwrap() error { return e.Err }

// Do sends a request and returns the response. For a status of 400 or more it also returns
// a *synod.Error with the status, code and message of the service.
//
// Do follows redirects (307 and 308) with the same method and body, at most ten times. If a
// node does not forward a request to the primary, Do sends it there, and later reads too,
// so that they include the write. After a 503 with retry-after, which means that the
// request had no effect, Do repeats it a limited number of times.
//
// Before its first request other than GET or HEAD, a client asks for the node's version. It sends no such
// request to a node of Synod that is too old for this release.
//
// Do waits for the application until ctx ends, as long as the node works: see DefaultTimeout. If
// ctx has no deadline, an attempt ends after ten minutes.
func (c *Client) Do(ctx context.Context, r Request) (*Response, error) {
	for attempt := 0; ; attempt++ {
		resp, err := c.follow(ctx, r)
		if err != nil {
			return nil, err
		}
		pause, again := c.retryAfter(resp)
		if !again || attempt >= c.retriesMax {
			return resp, errorOf(resp)
		}
		if err := ctxtime.Sleep(ctx, pause); err != nil {
			return resp, fmt.Errorf("%w (while waiting to retry after: %w)", err, errorOf(resp))
		}
	}
}

// retryAfter reports whether to repeat a request, and when. With status 503 and
// retry-after, the request had no effect. Status 202 means that a result is not ready yet.
func (c *Client) retryAfter(resp *Response) (time.Duration, bool) {
	after := resp.Header.Get("retry-after")
	if after == "" || resp.Status != http.StatusServiceUnavailable && resp.Status != http.StatusAccepted {
		return 0, false
	}
	seconds, err := strconv.Atoi(after)
	if err != nil || seconds < 0 {
		return 0, false
	}
	// Compare the seconds first, because the product could overflow.
	if seconds > int(c.retryAfterMax/time.Second) {
		return c.retryAfterMax, true
	}
	return time.Duration(seconds) * time.Second, true
}

// resolve returns the URL of a path at a node.
func resolve(node *url.URL, path string) (*url.URL, error) {
	target, err := node.Parse(path)
	if err != nil {
		return nil, fmt.Errorf("request path %q: %w", path, err)
	}
	if target.Host != node.Host || target.Scheme != node.Scheme {
		return nil, fmt.Errorf("request path %q: names another host", path)
	}
	return target, nil
}

// follow sends a request and follows redirects.
func (c *Client) follow(ctx context.Context, r Request) (*Response, error) {
	target, err := resolve(c.base, r.Path)
	if err != nil {
		return nil, err
	}
	first := target
	moved := c.primaryAt.Load()
	if moved != nil && seesWrites(target.Path) {
		target = at(*moved, target)
	}
	for range redirectsMax + 1 {
		resp, err := c.onceChecked(ctx, r, target)
		needsPrimary := err == nil && (notForwarded(resp) || r.IgnoreLocation && isRedirect(resp))
		if needsPrimary {
			if next := c.primary(ctx, target); next != "" && next != target.Host {
				c.primaryAt.Store(&next)
				target = at(next, target)
				continue
			}
		}
		if err != nil || needsPrimary {
			if moved != nil && target.Host == *moved {
				// The primary may have changed, and the first node knows the new one.
				c.primaryAt.CompareAndSwap(moved, nil)
				moved = nil
				if err == nil || isReading(r.Method) || errors.Is(err, errNotSent) {
					target = first
					continue
				}
			}
			if errors.Is(err, errNotSent) && target.Host != first.Host {
				err = &primaryLost{target.Host, err}
			}
			return resp, err
		}
		if !isRedirect(resp) {
			return resp, nil
		}
		location := resp.Header.Get("location")
		// The target must be another node of the service: its certificate must be signed by
		// the same service.
		if target, err = target.Parse(location); err != nil {
			return nil, fmt.Errorf("redirect to %q: %w", location, err)
		}
		if target.Scheme != "https" {
			return nil, fmt.Errorf("redirect to %q: %w", location, ErrNotSecure)
		}
	}
	return nil, ErrTooManyRedirects
}

// primaryLost means that a node redirected the request to a primary that cannot be reached.
type primaryLost struct {
	host string
	err  error
}

func (e *primaryLost) Error() string {
	return fmt.Sprintf("the primary, %s, cannot be reached: %s", e.host, e.err)
}

func (e *primaryLost) Unwrap() error { return e.err }

// Hint returns advice for the user.
func (e *primaryLost) Hint() string {
	return "the request was not sent. If the primary has failed, the other nodes elect a new one within seconds: try again"
}

// at returns the same URL with another host.
func at(host string, u *url.URL) *url.URL {
	return &url.URL{Scheme: u.Scheme, Host: host, Path: u.Path, RawPath: u.RawPath, RawQuery: u.RawQuery}
}

// seesWrites reports whether a read must go to the primary, so that it includes the
// session's own writes. This does not apply to most paths under /node, because they
// describe the node itself.
func seesWrites(path string) bool {
	return !strings.HasPrefix(path, "/node/") || path == "/node/commit" || path == "/node/tx"
}

// isRedirect reports whether a response sends its request to another address. That of a handler which has
// written does not: the request has had its effect.
func isRedirect(resp *Response) bool {
	redirects := resp.Status == http.StatusTemporaryRedirect || resp.Status == http.StatusPermanentRedirect
	hasWritten := resp.TxStatus != "" && !resp.WroteNothing
	return redirects && resp.Header.Get("location") != "" && !hasWritten
}

// notForwarded reports whether a node refused a request because only the primary can respond to
// it, and the interface does not forward it. HTTP/2 interfaces do not forward requests.
func notForwarded(resp *Response) bool {
	if resp.Status != http.StatusNotImplemented || !resp.TxID.IsZero() {
		return false
	}
	refused, ok := errors.AsType[*synod.Error](errorOf(resp))
	return ok && refused.Code == synod.CodeNotImplemented
}

// primary returns the host and port of the primary, as a node reports it. It is "" if the
// node does not know the primary, or is the primary itself.
func (c *Client) primary(ctx context.Context, node *url.URL) string {
	at := &url.URL{Scheme: node.Scheme, Host: node.Host, Path: "/node/primary"}
	resp, err := c.once(ctx, Request{Method: http.MethodHead, Path: at.Path}, at.String())
	if err != nil || resp.Status != http.StatusTemporaryRedirect && resp.Status != http.StatusPermanentRedirect {
		return ""
	}
	to, err := at.Parse(resp.Header.Get("location"))
	if err != nil || to.Scheme != "https" {
		return ""
	}
	return to.Host
}

// repeatedSilently has the methods that net/http sends again if a connection ends without a response.
var repeatedSilently = []string{http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace}

func (c *Client) newRequest(ctx context.Context, r Request, target string) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, r.Method, target, bytes.NewReader(r.Body))
	if err != nil {
		return nil, fmt.Errorf("make request: %w", err)
	}
	if r.Header != nil {
		req.Header = r.Header.Clone()
	}
	if req.Header.Get(headerRetry) != "" && slices.Contains(repeatedSilently, req.Method) {
		// A Service must sync before each repeat, and know that there was one. net/http leaves that to
		// it if the body, even an empty one, cannot be read again.
		req.Body, req.GetBody = io.NopCloser(bytes.NewReader(r.Body)), nil
	}
	if r.Wait != WaitNone {
		req.Header.Set(headerWait, string(r.Wait))
	}
	if err := c.authorize(req); err != nil {
		return nil, err
	}
	return req, nil
}

// onceChecked is once for a request that may write.
func (c *Client) onceChecked(ctx context.Context, r Request, target *url.URL) (*Response, error) {
	if !isReading(r.Method) {
		refusal, err := c.checkRelease(ctx, target)
		if refusal != nil || err != nil {
			return refusal, err
		}
	}
	return c.once(ctx, r, target.String())
}

func (c *Client) once(ctx context.Context, r Request, target string) (*Response, error) {
	method := cmp.Or(r.Method, http.MethodGet)
	ctx, trace, cancel := c.limitAttempt(ctx, r.Path, c.attemptTimeout(method, r.Path)+c.uploadTime(r))
	defer cancel()
	var sent atomic.Bool // read here while the transport may still write
	trace.WroteHeaders = func() { sent.Store(true) }
	ctx = httptrace.WithClientTrace(ctx, trace)
	req, err := c.newRequest(ctx, r, target)
	if err != nil {
		return nil, err
	}
	response, err := c.exchange(c.http.Do, req)
	if errors.Is(err, errOtherRequest) || (err != nil && sent.Load()) {
		return nil, &UnansweredError{Method: method, URL: target, Err: err}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNotSent, err)
	}
	resp, err := readResponse(response, method, target, r.BodyMax)
	if err != nil {
		return nil, err
	}
	if r.Path == pathVersion && resp.Status == http.StatusOK {
		_ = c.release.judge(req.URL, resp.Body) // this saves the first write a request; a read is never refused
	}
	c.observe(r.Path, resp.TxID, resp.TxStatus == synod.TxCommitted)
	return resp, nil
}

func readResponse(response *http.Response, method, target string, bodyMax int) (*Response, error) {
	defer response.Body.Close()
	bodyMax = min(cmp.Or(bodyMax, DefaultBodyMax), DefaultBodyMax)
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(bodyMax)+1))
	if err != nil {
		return nil, &UnansweredError{Method: method, URL: target, Err: err}
	}
	if len(body) > bodyMax {
		return nil, ErrTooLarge
	}
	resp := &Response{
		Status: response.StatusCode, Header: response.Header, Body: body,
		TxStatus:     synod.TxStatus(response.Header.Get(headerStatus)),
		WroteNothing: response.Header.Get(headerWrote) == "nothing",
		Replayed:     response.Header.Get(headerReplayed) == "true",
	}
	if text := response.Header.Get(headerTxID); text != "" {
		if resp.TxID, err = synod.ParseTxID(text); err != nil {
			return nil, fmt.Errorf("%w: %w", errBadTxID, err)
		}
	}
	if text := response.Header.Get(headerReceipt); text != "" {
		resp.Receipt = []byte(text)
	}
	return resp, nil
}

// errorOf returns the *synod.Error in a response with a status of 400 or more, or nil.
func errorOf(resp *Response) error {
	if resp.Status < 400 {
		return nil
	}
	var body struct {
		Error struct {
			Code    string              `json:"code"`
			Message string              `json:"message"`
			Details []synod.ErrorDetail `json:"details"`
		} `json:"error"`
	}
	if json.Unmarshal(resp.Body, &body) == nil && body.Error.Code != "" {
		return &synod.Error{Status: resp.Status, Code: body.Error.Code, Message: body.Error.Message, Details: body.Error.Details}
	}
	const shownMax = 200 // shown bytes of a body in an unknown format
	text := cmp.Or(string(bytes.ToValidUTF8(resp.Body[:min(len(resp.Body), shownMax)], nil)), http.StatusText(resp.Status))
	return &synod.Error{Status: resp.Status, Code: "HTTP " + strconv.Itoa(resp.Status), Message: text}
}

// Get fetches path and decodes the JSON of a 2xx response into out. If out is nil, the
// response is ignored.
func (c *Client) Get(ctx context.Context, path string, out any) (*Response, error) {
	resp, err := c.Do(ctx, Request{Path: path})
	if err != nil {
		return resp, err
	}
	return resp, decode(resp, out)
}

// Post sends in as JSON and decodes the JSON of a 2xx response into out. If in is nil, no
// body is sent. If out is nil, the response is ignored.
func (c *Client) Post(ctx context.Context, path string, in, out any) (*Response, error) {
	r, err := postJSON(path, in)
	if err != nil {
		return nil, err
	}
	resp, err := c.Do(ctx, r)
	if err != nil {
		return resp, err
	}
	return resp, decode(resp, out)
}

func postJSON(path string, in any) (Request, error) {
	r := Request{Method: http.MethodPost, Path: path}
	if in != nil {
		body, err := encodeJSON(in)
		if err != nil {
			return r, fmt.Errorf("encode request: %w", err)
		}
		r.Body, r.Header = body, http.Header{"Content-Type": {"application/json"}}
	}
	return r, nil
}

func decode(resp *Response, out any) error {
	if out == nil {
		return nil
	}
	if resp.Status == http.StatusAccepted {
		return &synod.Error{Status: resp.Status, Code: "HTTP 202", Message: "the service cannot respond yet: " + string(resp.Body)}
	}
	if err := json.Unmarshal(resp.Body, out); err != nil {
		return fmt.Errorf("decode response: %w", err)
	}
	return nil
}
