package armclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"synod/internal/base/hint"
	"synod/internal/base/redact"
	"synod/internal/crypto/leak"
	"synod/internal/managed/api"
	"synod/internal/net/transport"
)

// responseMax bounds a response, in bytes.
const responseMax = 64 << 20

// Config has the address of a management API, and the credentials for it.
type Config struct {
	redact.Struct

	URL        string // https://host:port
	Authority  []byte // CA certificates of the server, PEM; nil for the system's
	AlsoSystem bool   // accept the system's CAs beside Authority
	Token      string // sent as a bearer token; "" for none
	APIVersion string // for calls without their own
	Origin     string // sent as the header Origin, which the portal needs of a call without a token
	Role       string // sent as api.HeaderRole; "" for none

	// Direct is the host and port to which the client connects in place of those in URL, and without any proxy, or "".
	Direct string

	// CurrentToken, if set, returns the token for each request that has no other. If the server
	// refuses that token, it is called once more, with the refused token in place of "".
	CurrentToken func(ctx context.Context, refused string) (string, error)
	// BeforeChange, if set, is called before each request that may change something, until it has returned nil.
	BeforeChange func(context.Context, *Client) error
	// Warn, if set, gets the server's first warning, such as that the token ends soon.
	Warn func(text string)
}

// Client calls one management API. Several goroutines may use it.
type Client struct {
	base      *url.URL
	cfg       Config
	http      *http.Client
	warned    sync.Once
	mayChange atomic.Bool // BeforeChange has returned nil
}

// Dial returns a client. It sends no request.
func Dial(cfg Config) (*Client, error) {
	base, err := url.Parse(cfg.URL)
	if err != nil || base.Host == "" {
		return nil, fmt.Errorf("invalid server address %q: use https://HOST:PORT", cfg.URL)
	}
	if base.Scheme != "https" {
		return nil, fmt.Errorf("invalid server address %q: use https://, because requests contain a token", cfg.URL)
	}
	trust, err := TLS(cfg.Authority, cfg.AlsoSystem)
	if err != nil {
		return nil, err
	}
	web := transport.New(trust)
	if cfg.Direct != "" {
		web.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, cfg.Direct)
		}
	}
	return &Client{base: base, cfg: cfg, http: &http.Client{
		Transport: web,
		CheckRedirect: func(*http.Request, []*http.Request) error {
			return errors.New("the server redirects to another address: not followed, because the request contains a token")
		},
	}}, nil
}

// Close ends idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Error is a response with an error status.
type Error struct {
	Status    int
	Code      string  // ARM's, such as ResourceNotFound
	Message   string  // cause, and what to do
	Target    string  // the invalid property, or ""
	Details   []Error // all errors of a request with several
	RequestID string
}

// Error returns the code, target and message, and the messages of the details.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString(e.Code)
	if e.Target != "" {
		fmt.Fprintf(&b, " (%s)", e.Target)
	}
	b.WriteString(": ")
	b.WriteString(e.Message)
	if e.Status == http.StatusForbidden {
		return b.String() // the detail repeats the message for scripts, with resource IDs
	}
	for _, d := range e.Details {
		b.WriteString("; ")
		b.WriteString(d.Message)
	}
	return b.String()
}

// Response has the status and headers of a successful response.
type Response struct {
	Status    int
	ETag      string
	Operation string // address of the operation that the request started, or ""
	TLS       *tls.ConnectionState
	RequestID string
}

// untrusted is the error for a server whose certificate does not verify.
type untrusted struct{ error }

// Unwrap returns the TLS error.
func (u *untrusted) Unwrap() error { return u.error }

// Hint returns advice for the user.
func (u *untrusted) Hint() string {
	if advice := hint.Certificate(u.error, time.Now(), "give the server a new certificate"); advice != "" {
		return advice
	}
	return "if the server, or a proxy in front of it, has a certificate from a CA that this machine does not trust, pass that CA's certificate with --server-ca. " +
		"Otherwise another server may use this address: check --server, --server-ca and --data"
}

// noResponse is the error for a request that was sent, but got no response.
type noResponse struct {
	error
	method string
}

// Unwrap returns the cause.
func (u *noResponse) Unwrap() error { return u.error }

// Hint returns advice for the user.
func (u *noResponse) Hint() string {
	if u.method == http.MethodGet {
		return "the request was sent, but the server did not respond: try again"
	}
	return "the request was sent, but the server did not respond, so the change may have been made. Check with `synod network show NAME` before you try again"
}

// Call is one request. Path begins with a slash; the client adds an api-version if it has none. In
// is sent as JSON, unless it is nil.
type Call struct {
	redact.Struct

	Method, Path string
	In           any
	Token        string    // replaces that of the client
	Download     io.Writer // if set, gets the body of a successful response, of any size
}

// Do sends a request and decodes the body of a successful response into out, unless out is nil or the
// body is empty. The error is an *Error if the server responded with an error status.
func (c *Client) Do(ctx context.Context, call Call, out any) (*Response, error) {
	body, err := bodyOf(call)
	if err != nil {
		return nil, err
	}
	err = c.checkChange(ctx, call)
	if err != nil {
		return nil, err
	}
	call.Token = cmp.Or(call.Token, c.cfg.Token)
	if call.Token != "" || c.cfg.CurrentToken == nil {
		return c.send(ctx, call, body, out)
	}
	call.Token, err = c.cfg.CurrentToken(ctx, "")
	if err != nil {
		return nil, err
	}
	resp, err := c.send(ctx, call, body, out)
	refusal, ok := errors.AsType[*Error](err)
	if !ok || refusal.Status != http.StatusUnauthorized {
		return resp, err
	}
	// The server has done nothing for a caller that it does not know, so even a change can be repeated.
	call.Token, err = c.cfg.CurrentToken(ctx, call.Token)
	if err != nil {
		return nil, err
	}
	return c.send(ctx, call, body, out)
}

// bodyOf returns nil for a call without a body.
func bodyOf(call Call) ([]byte, error) {
	if call.In == nil {
		return nil, nil
	}
	body, err := json.Marshal(call.In)
	if err != nil {
		return nil, fmt.Errorf("encode request: %w", err)
	}
	return body, leak.Check("the request", body)
}

func (c *Client) send(ctx context.Context, call Call, body []byte, out any) (*Response, error) {
	target, err := c.resolve(call.Path)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, call.Method, target, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	if call.In != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if call.Token != "" {
		req.Header.Set("Authorization", "Bearer "+call.Token)
	}
	if c.cfg.Origin != "" {
		req.Header.Set("Origin", c.cfg.Origin)
	}
	if c.cfg.Role != "" {
		req.Header.Set(api.HeaderRole, c.cfg.Role)
	}
	var sent atomic.Bool // read while the transport may still write
	resp, err := c.http.Do(req.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})))
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return nil, &untrusted{err}
	}
	if err != nil && sent.Load() {
		return nil, &noResponse{err, call.Method}
	}
	if errors.As(err, new(*net.DNSError)) {
		return nil, hint.Add(err, "this machine cannot look up the server's name. Pass another address with --server or SYNOD_SERVER: "+
			"on the server's own machine, https://localhost with the port on which it listens")
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	warning := resp.Header.Get(api.HeaderWarning)
	if warning != "" && c.cfg.Warn != nil {
		c.warned.Do(func() { c.cfg.Warn(warning) })
	}
	if call.Download != nil && resp.StatusCode == http.StatusOK {
		_, err = io.Copy(call.Download, resp.Body)
		return &Response{Status: resp.StatusCode, TLS: resp.TLS}, err
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, responseMax+1))
	if err != nil {
		return nil, fmt.Errorf("read response: %w", err)
	}
	if len(text) > responseMax {
		return nil, fmt.Errorf("the server's response is larger than %d bytes", responseMax)
	}
	a := &Response{
		Status: resp.StatusCode, ETag: resp.Header.Get("ETag"), RequestID: resp.Header.Get("x-ms-request-id"),
		Operation: resp.Header.Get("Azure-AsyncOperation"), TLS: resp.TLS,
	}
	if resp.StatusCode == http.StatusUnauthorized && resp.Header.Get(api.HeaderLogin) != "" {
		return nil, hint.Add(readError(a, text), c.loginAdvice())
	}
	if resp.StatusCode/100 != 2 {
		return nil, readError(a, text)
	}
	if out != nil && len(bytes.TrimSpace(text)) > 0 {
		if err := json.Unmarshal(text, out); err != nil {
			return nil, fmt.Errorf("cannot decode the server's response: %w", err)
		}
	}
	return a, nil
}

func (c *Client) checkChange(ctx context.Context, call Call) error {
	if c.cfg.BeforeChange == nil || call.Method == http.MethodGet || c.mayChange.Load() {
		return nil
	}
	err := c.cfg.BeforeChange(ctx, c)
	c.mayChange.Store(err == nil)
	return err
}

func (c *Client) loginAdvice() string {
	advice := "sign in with: synod login --server " + hint.Quote(Origin(c.cfg.URL))
	if c.cfg.Token != "" {
		advice += ". Then unset SYNOD_TOKEN and leave out --token-file, because they take precedence"
	}
	return advice
}

// resolve returns the full address for a path, or for an address that this server returned. It
// rejects addresses of other servers.
func (c *Client) resolve(path string) (string, error) {
	u, err := c.base.Parse(path)
	if err != nil {
		return "", fmt.Errorf("address of a resource: %w", err)
	}
	if u.Scheme != c.base.Scheme || u.Host != c.base.Host {
		return "", hint.Add(fmt.Errorf("the server refers to another address, %s: not followed, because the request contains a token", u.Host),
			"behind a proxy, the proxy must pass on the header Host with its port, and the server's publicUrl must be "+
				c.base.Scheme+"://"+c.base.Host+": see docs/operate/networking.md. The server may have accepted the request")
	}
	q := u.Query()
	if q.Get("api-version") == "" && c.cfg.APIVersion != "" {
		q.Set("api-version", c.cfg.APIVersion)
		u.RawQuery = q.Encode()
	}
	return u.String(), nil
}

func errorOf(sent *api.Error) Error {
	e := Error{Code: sent.Code, Message: sent.Message, Target: sent.Target}
	for i := range sent.Details {
		e.Details = append(e.Details, errorOf(&sent.Details[i]))
	}
	return e
}

func readError(a *Response, text []byte) error {
	var body api.ErrorResponse
	if err := json.Unmarshal(text, &body); err != nil || body.Error == nil {
		return &Error{Status: a.Status, Code: http.StatusText(a.Status), Message: "the server's response has no details", RequestID: a.RequestID}
	}
	e := errorOf(body.Error)
	e.Status, e.RequestID = a.Status, a.RequestID
	return &e
}

// List calls visit for each element of a list, on all its pages.
func List[T any](ctx context.Context, c *Client, path string, visit func(T) error) error {
	for path != "" {
		var page api.List[T]
		if _, err := c.Do(ctx, Call{Method: http.MethodGet, Path: path}, &page); err != nil {
			return err
		}
		for _, v := range page.Value {
			if err := visit(v); err != nil {
				return err
			}
		}
		path = page.NextLink
	}
	return nil
}
