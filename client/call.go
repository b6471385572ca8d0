package client

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/receipt"
)

// Headers of verified calls.
const (
	// headerKey must stay in lower case: net/http silently repeats a request with the usual spelling,
	// without a sync before it and without headerRetry.
	headerKey         = "idempotency-key"
	headerRetry       = "x-synod-retry"
	headerSince       = "x-synod-since"
	headerCOSEReceipt = "x-synod-cose-receipt"
	headerConsistency = "x-synod-consistency-proof"
)

// keyMax is the maximum length of an idempotency key.
const keyMax = 255

// Result is the outcome of a call.
type Result struct {
	Status int
	Header http.Header
	Body   []byte
	// TxID is committed. It is the write, or else the state that was read; zero if the endpoint
	// uses no state.
	TxID     synod.TxID
	Wrote    bool
	Replayed bool     // an earlier request with the same idempotency key made this write
	Receipt  *Receipt // verified; nil unless Wrote
}

// CallOption changes one call.
type CallOption func(*callOptions)

type callOptions struct {
	key    string
	retry  string // value of headerRetry
	claims *[32]byte
	signed map[string]any
	err    error // of options that contradict each other
}

func newCallOptions(opts []CallOption) (o callOptions) {
	for _, opt := range opts {
		opt(&o)
	}
	return o
}

// IdempotencyKey replaces the random key of a call: 1 to 255 visible ASCII characters. The
// request's header Idempotency-Key does the same.
func IdempotencyKey(key string) CallOption { return func(o *callOptions) { o.key = key } }

// Resume repeats a call whose outcome is unknown. It takes effect at most once. The request must be
// the same.
func Resume(e *CommitError) CallOption {
	return func(o *callOptions) { o.key, o.retry = e.IdempotencyKey, formatSeqNo(e.Since) }
}

// ExpectClaims demands a receipt for the claims with this content.
func ExpectClaims(claims []byte) CallOption { return ExpectClaimsDigest(sha256.Sum256(claims)) }

// ExpectClaimsDigest demands a receipt for the claims with this SHA-256.
func ExpectClaimsDigest(digest [32]byte) CallOption {
	return func(o *callOptions) {
		if o.claims != nil && *o.claims != digest {
			o.err = errors.New("two options expect different claims, and a receipt has only one digest: pass one")
		}
		o.claims = &digest
	}
}

// SignedHeader sets a protected header of a call that WithSigner signs, such as ccf.msg.type. The
// value is a string, []byte, bool, int, int64 or uint64. By default there is only
// ccf.msg.created_at, with the present time.
func SignedHeader(label string, value any) CallOption {
	return func(o *callOptions) {
		if o.signed == nil {
			o.signed = map[string]any{}
		}
		o.signed[label] = value
	}
}

// Write is Call for a POST. It sends in as JSON, and decodes the response into out. Both may be nil.
// It refuses a value whose content JSON would send as {}, such as a reader.
func (s *Service) Write(ctx context.Context, path string, in, out any, opts ...CallOption) (*Result, error) {
	r, err := postJSON(path, in)
	if err != nil {
		return nil, err
	}
	return s.callJSON(ctx, r, out, opts)
}

// Read is Call for a GET. It decodes the response into out, which may be nil. What it returns is
// committed, and an application's data is current.
func (s *Service) Read(ctx context.Context, path string, out any, opts ...CallOption) (*Result, error) {
	return s.callJSON(ctx, Request{Path: path}, out, opts)
}

func (s *Service) callJSON(ctx context.Context, r Request, out any, opts []CallOption) (*Result, error) {
	res, err := s.Call(ctx, r, opts...)
	if err != nil || res.Status == http.StatusNoContent {
		return res, err
	}
	return res, decode(&Response{Status: res.Status, Body: res.Body}, out)
}

// Call sends a request, waits for commit, and verifies the receipt and the service's history. It
// repeats the request through failures, until the time limit; an idempotency key makes it take
// effect only once. Requests to /gov and /node have no key, so they are repeated only if they had
// no effect.
//
// For a status of 400 or more, Call returns the Result and a *synod.Error. It also returns both if
// only the state file could not be written. StageOf lists the other errors. If the outcome is
// unknown, the error is a *CommitError, which may wrap one of another stage.
func (s *Service) Call(ctx context.Context, r Request, opts ...CallOption) (*Result, error) {
	c, err := s.newCall(r, newCallOptions(opts))
	if err != nil {
		return nil, err
	}
	if err := s.persistWatched(ctx, c.attempt); err != nil {
		return nil, c.failure(err)
	}
	resp := c.resp
	res := &Result{
		Status: resp.Status, Header: resp.Header, Body: resp.Body, TxID: resp.TxID,
		Wrote: c.receipt != nil, Replayed: resp.Replayed, Receipt: c.receipt,
	}
	return res, cmp.Or(errorOf(resp), s.save())
}

// call is one Call, through all its attempts. docs/reference/call-protocol.md has the rules.
type call struct {
	s *Service
	callOptions
	r      Request
	safe   bool // its method is for reading
	ownKey bool // its key is random, so no write before the first attempt can have had it

	since   synod.SeqNo // size of the known root at the last attempt
	first   synod.SeqNo // and at the first one
	ran     bool        // an attempt may have run. Even a GET can write
	unknown bool        // and is likely to have taken effect
	txID    synod.TxID  // of the last response that had one
	resp    *Response   // the final response, once there is one
	receipt *Receipt
}

func (s *Service) newCall(r Request, o callOptions) (*call, error) {
	if o.err != nil {
		return nil, o.err
	}
	target, err := resolve(s.nodes[0], r.Path)
	if err != nil {
		return nil, err
	}
	if r.Header, err = checkedHeader(r); err != nil {
		return nil, err
	}
	c := &call{s: s, callOptions: o, r: r}
	c.safe = isReading(r.Method)
	c.r.Wait = cmp.Or(r.Wait, WaitCommitted)
	c.key, c.retry = cmp.Or(c.key, r.Header.Get(headerKey)), cmp.Or(c.retry, r.Header.Get(headerRetry))
	r.Header.Del(headerKey)
	builtIn := isBuiltIn(target.Path)
	switch {
	case builtIn && (c.key != "" || c.retry != ""):
		return nil, fmt.Errorf("%s is no path of an application, so it takes no idempotency key", target.Path)
	case c.key != "" && (!isVisible(c.key) || len(strings.Trim(c.key, `"`)) > keyMax):
		return nil, fmt.Errorf("idempotency key of %d bytes: want 1 to %d visible ASCII characters", len(c.key), keyMax)
	case !builtIn:
		c.ownKey = c.key == "" && c.retry == ""
		c.key = cmp.Or(c.key, rand.Text())
		r.Header[headerKey] = []string{c.key}
	}
	if c.retry != "" {
		first, err := strconv.ParseUint(c.retry, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("the header %s is %.40q: want a seqno", headerRetry, c.retry)
		}
		c.first, c.ran, c.unknown = synod.SeqNo(first), true, true
	}
	if c.signed != nil || s.o.signer != nil && !c.safe && !builtIn && r.Header.Get("Content-Type") != "application/cose" {
		if c.r.Body, err = signBody(s.o.signer, c.signed, r.Body); err != nil {
			return nil, err
		}
		r.Header.Set("Content-Type", "application/cose")
	}
	return c, nil
}

// checkedHeader returns a copy of a request's header. It refuses what net/http would never send,
// because that would look like a failure of the connection.
func checkedHeader(r Request) (http.Header, error) {
	isName := func(text string) bool { return isVisible(text) && !strings.ContainsAny(text, `"(),/:;<=>?@[\]{}`) }
	if r.Method != "" && !isName(r.Method) {
		return nil, fmt.Errorf("%.40q is no HTTP method", r.Method)
	}
	header := http.Header{}
	for name, values := range r.Header {
		for _, value := range values {
			if !isName(name) || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }) {
				return nil, fmt.Errorf("the header %.40q has characters that HTTP does not allow", name)
			}
			header.Add(name, value)
		}
	}
	return header, nil
}

func signBody(signer Signer, headers map[string]any, body []byte) ([]byte, error) {
	if signer == nil {
		return nil, errors.New("the option SignedHeader needs a Service with WithSigner")
	}
	alg, err := cose.AlgorithmOf(&ecdsa.PublicKey{Curve: signer.Curve()})
	if err != nil {
		return nil, fmt.Errorf("user key: %w", err)
	}
	protected := map[string]any{"ccf.msg.created_at": time.Now().Unix()}
	maps.Copy(protected, headers)
	tbs, assemble, err := cose.PrepareUser(alg, string(signer.ID()), protected, body)
	if err != nil {
		return nil, err
	}
	digest, err := cose.Digest(alg, tbs)
	if err != nil {
		return nil, err
	}
	signature, err := signer.SignDigest(digest)
	if err == nil {
		signature, err = rawSignature(signer.Curve(), signature)
	}
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	return assemble(signature), nil
}

// attempt takes the call as far as it can: to a final response, and then to its receipt.
func (c *call) attempt(ctx context.Context, l link) (err error) {
	if c.resp == nil {
		if err := c.send(ctx, l); err != nil {
			return err
		}
	}
	if !wrote(c.resp) {
		if c.claims != nil && c.resp.Status < http.StatusBadRequest {
			return &ReceiptError{c.resp.TxID, fmt.Errorf("%w: the request wrote nothing", receipt.ErrClaimsMismatch)}
		}
		return nil
	}
	if c.receipt, err = c.s.prove(ctx, l, c.resp, c.since, c.claims); err != nil {
		return err
	}
	if seqno := c.resp.TxID.SeqNo; !c.resp.Replayed && seqno <= c.since || c.ownKey && seqno <= c.first {
		return &ReceiptError{c.resp.TxID, fmt.Errorf("%w: it was committed before the request was sent", receipt.ErrTxIDMismatch)}
	}
	return nil
}

func wrote(resp *Response) bool { return resp.TxStatus == synod.TxCommitted && !resp.WroteNothing }

// send sends the request once. If the response is final, it sets c.resp.
func (c *call) send(ctx context.Context, l link) error {
	c.since = c.s.known.Load().size()
	c.r.Header.Set(headerSince, formatSeqNo(c.since))
	if !c.ran {
		c.first = c.since
	}
	if c.key != "" { // on the first attempt too, which the host could hold back until the key is forgotten
		c.r.Header.Set(headerRetry, formatSeqNo(c.first))
	}
	resp, err := l.follow(ctx, c.r)
	effect := true
	switch {
	case errors.Is(err, errToken):
		return err
	case is[*tooOldError](err):
		return fmt.Errorf("%w", &ConnectionError{err}) // wrapped, so that persist does not try again
	case errors.Is(err, errNotSent), errors.Is(err, ErrTooManyRedirects), errors.Is(err, ErrNotSecure):
		effect, err = false, &ConnectionError{err}
	case is[*UnansweredError](err):
		err = &ConnectionError{err}
	case errors.Is(err, errBadTxID):
		err = &ReceiptError{Err: err}
	case err == nil:
		c.txID = cmp.Or(resp.TxID, c.txID)
		if effect, err = c.judge(resp); err == nil {
			c.resp = resp
			return nil
		}
	}
	c.ran = c.ran || effect
	c.unknown = c.unknown || effect && !c.safe || c.ran && hasCode(err, synod.CodeIdempotencyKeyExpired)
	if c.unknown && c.key == "" {
		return fmt.Errorf("it has no idempotency key, so it is not repeated: %w", err)
	}
	return err
}

// judge returns nil for a final response. Otherwise, effect reports whether the request may have had one.
func (c *call) judge(resp *Response) (effect bool, err error) {
	refusal := errorOf(resp)
	later := resp.Header.Get("retry-after") != ""
	switch {
	case wrote(resp) && resp.TxID.IsZero():
		return true, &ReceiptError{Err: errors.New("the node reports a commit without a transaction ID")}
	case wrote(resp):
		return true, nil
	case resp.TxStatus == synod.TxInvalid:
		return false, &ConnectionError{fmt.Errorf("transaction %s: %w", resp.TxID, ErrInvalid)}
	case resp.TxStatus != "" && resp.TxStatus != synod.TxCommitted:
		return !resp.WroteNothing, &ConnectionError{fmt.Errorf("transaction %s is still %.20q", resp.TxID, resp.TxStatus)}
	case resp.Status == http.StatusAccepted && later:
		return false, &ConnectionError{notReady(resp)}
	case is[*ConnectionError](retriable(refusal)), resp.Status == http.StatusBadGateway && !resp.WroteNothing:
		return !resp.WroteNothing && (!later || resp.Status != http.StatusServiceUnavailable), &ConnectionError{withPause(explainForwarding(refusal), resp.Header)}
	case hasCode(refusal, synod.CodeIdempotencyKeyExpired) && !c.ran:
		return false, &ConnectionError{refusal} // the known root is too old, and a sync renews it
	case hasCode(refusal, synod.CodeIdempotencyKeyExpired):
		return false, refusal
	case refusal != nil && c.unknown && beforeHandler(resp, refusal):
		return false, refusal // this says nothing about the earlier attempt
	case refusal == nil && resp.TxStatus == "" && c.needsStatus(resp):
		return true, &ReceiptError{resp.TxID, errors.New("the response does not say whether the request is committed")}
	}
	return false, nil
}

// needsStatus reports whether a success without x-synod-status could hide a write, or an uncommitted read.
// A node's own commands, which have no key, and preflights get none.
func (c *call) needsStatus(resp *Response) bool {
	mayWrite := c.key != "" && !c.safe && c.r.Method != http.MethodOptions
	return !resp.TxID.IsZero() || (mayWrite && !resp.WroteNothing)
}

// beforeHandler reports whether a node has refused a request without finding that its key is new.
func beforeHandler(resp *Response, refusal error) bool {
	return resp.TxStatus == "" || resp.TxID.IsZero() || resp.Status == http.StatusUnauthorized || resp.Status == http.StatusTooManyRequests ||
		hasCode(refusal, synod.CodeIdempotencyKeyReused) || hasCode(refusal, synod.CodeIdempotencyKeyTooShort)
}

func hasCode(err error, code string) bool {
	wire, ok := errors.AsType[*synod.Error](err)
	return ok && wire.Code == code
}

// failure adds to an error what is known about the request's effect.
func (c *call) failure(err error) error {
	switch stage := StageOf(err); {
	case c.resp == nil && c.unknown:
		return &CommitError{IdempotencyKey: c.key, Since: c.first, TxID: c.txID, Err: err}
	case c.resp != nil && stage != StageReceipt && stage != StageHistory:
		return &ReceiptError{c.resp.TxID, err}
	}
	return err
}

func formatSeqNo(n synod.SeqNo) string { return strconv.FormatUint(uint64(n), 10) }
