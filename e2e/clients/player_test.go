//go:build e2e

package clients

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"synod/internal/lab/fakeledger"
)

// response is what the player does with one request. The fields apply in their order.
type response struct {
	Run    bool   `json:"run"`    // execute the request, and begin with the honest response
	Status int    `json:"status"` // replace the response with one of this status
	Code   string `json:"code"`   // and this error code
	// Headers are set, or removed by null. See newPlayer for the names in braces.
	Headers map[string]*string `json:"headers"`
	Flip    string             `json:"flip"` // change the last bit of this header in base64
	Then    string             `json:"then"` // change the ledger: grow, rollback, fork or replace
	// Connection is "close" for no response, "cut" for half a body, or "hold" until the client has warned.
	Connection string `json:"connection"`
	Always     bool   `json:"always"` // also for all later requests
	// UntilWarning is Always, until the client has warned.
	UntilWarning bool `json:"until_warning"`
}

// player is a node that plays the responses of a scenario, and is honest when they are used up.
type player struct {
	*httptest.Server
	t            *testing.T
	start, other *fakeledger.Ledger // never changed
	ledger       atomic.Pointer[fakeledger.Ledger]
	names        *strings.Replacer
	warnings     *output // the client's
	version      string  // for /node/version, or ""

	mu        sync.Mutex
	responses map[string][]response // by path
	calls     []http.Header         // of the requests to the application
	needsSync bool
}

func newPlayer(t *testing.T, start, other *fakeledger.Ledger, warnings *output, version string) *player {
	p := &player{t: t, start: start, other: other, warnings: warnings, version: version}
	p.ledger.Store(start.Copy())
	p.Server = serveAs(t, p, p.ledger.Load)
	forbidden := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request has left the service") })
	stranger, plain := serveAs(t, forbidden, other.Copy), httptest.NewServer(forbidden)
	t.Cleanup(plain.Close)
	encode := base64.StdEncoding.EncodeToString
	p.names = strings.NewReplacer(
		"{own}", p.URL, "{other}", stranger.URL, "{plain}", plain.URL, "{old receipt}", encode(start.Receipt(3)),
		"{other receipt}", encode(other.Receipt(5)), "{old other receipt}", encode(other.Receipt(1)),
	)
	return p
}

// serveAs serves with the TLS certificate of a ledger's node, until the test ends.
func serveAs(t *testing.T, h http.Handler, ledger func() *fakeledger.Ledger) *httptest.Server {
	s := httptest.NewUnstartedServer(h)
	s.TLS = &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{ledger().ID.Node}}, nil
	}}
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // clients refuse handshakes
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

// play begins other responses, and returns the number of requests to the application since the last time.
func (p *player) play(responses map[string][]response) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	count := len(p.calls)
	p.responses, p.calls, p.needsSync = maps.Clone(responses), nil, false
	return count
}

// next returns the response for a request, and checks the rules for attempts.
func (p *player) next(r *http.Request) response {
	p.mu.Lock()
	defer p.mu.Unlock()
	path, isCall := r.URL.Path, strings.HasPrefix(r.URL.Path, "/app/")
	step := response{Run: true}
	// Clients may differ in how often they sync before a call, so the script begins with the call.
	if left := p.responses[path]; len(left) > 0 && (isCall || len(p.calls) > 0) {
		step = left[0]
		stays := step.Always || (step.UntilWarning && !strings.Contains(p.warnings.String(), r.Host))
		if !stays {
			p.responses[path] = left[1:]
		}
	}
	if path == "/node/root" {
		p.needsSync = false
	}
	if !isCall {
		return step
	}
	p.calls = append(p.calls, r.Header)
	if key := r.Header.Get("idempotency-key"); key == "" || key != p.calls[0].Get("idempotency-key") {
		p.t.Errorf("attempt %d has the key %q, want that of the first", len(p.calls), key)
	}
	if got := r.Header.Get("x-synod-retry"); got != fmt.Sprint(p.start.Newest().TxID.SeqNo) {
		p.t.Errorf("attempt %d has x-synod-retry %q, want the size before the first", len(p.calls), got)
	}
	if p.needsSync {
		p.t.Errorf("no sync before attempt %d", len(p.calls))
	}
	p.needsSync = step.Headers["location"] == nil
	return step
}

func (p *player) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	step := p.next(r)
	out := p.respond(r, step)
	p.change(step.Then)
	maps.Copy(w.Header(), out.Header())
	switch step.Connection {
	case "":
	case "close":
		panic(http.ErrAbortHandler)
	case "cut":
		w.Header().Set("content-length", strconv.Itoa(2*out.Body.Len()))
	case "hold":
		p.warnings.await(p.t, r.Host)
	default:
		p.t.Errorf("unknown connection %q", step.Connection)
	}
	w.WriteHeader(out.Code)
	_, _ = io.Copy(w, out.Body) // the client may have left
}

func (p *player) respond(r *http.Request, step response) *httptest.ResponseRecorder {
	out := httptest.NewRecorder()
	if r.URL.Path == "/node/version" && p.version != "" {
		fmt.Fprintf(out.Body, `{"ccf_version":%q}`, p.version)
		return out
	}
	if step.Run {
		p.ledger.Load().ServeHTTP(out, r)
	}
	if step.Status != 0 {
		out = httptest.NewRecorder()
		out.Code = step.Status
	}
	if step.Code != "" {
		fmt.Fprintf(out.Body, `{"error":{"code":%q,"message":%q}}`, step.Code, r.URL.RawQuery) // a handler can quote the request
	}
	h := out.Header()
	if key := r.Header.Get("idempotency-key"); key != "" {
		h.Set("x-synod-request-key", key)
	}
	for name, value := range step.Headers {
		h.Del(name)
		if value != nil {
			h.Set(name, p.names.Replace(*value))
		}
	}
	if raw, err := base64.StdEncoding.DecodeString(h.Get(step.Flip)); err == nil && len(raw) > 0 {
		raw[len(raw)-1] ^= 1
		h.Set(step.Flip, base64.StdEncoding.EncodeToString(raw))
	}
	return out
}

func (p *player) change(how string) {
	switch how {
	case "":
	case "grow":
		p.ledger.Load().Grow(1)
	case "rollback":
		p.ledger.Store(p.start.Copy())
	case "fork":
		p.ledger.Store(p.start.Copy().Grow(3))
	case "replace":
		p.ledger.Store(p.other.Copy())
		p.CloseClientConnections()
	default:
		p.t.Errorf("unknown change %q", how)
	}
}
