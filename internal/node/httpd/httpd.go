package httpd

import (
	"context"
	"crypto/tls"
	"log/slog"
	"math"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"synod/app"
	"synod/internal/base/shortage"
)

// The protocols of an interface (CCF: include/ccf/service/node_info_network.h).
const (
	HTTP1Protocol = "HTTP1"
	HTTP2Protocol = "HTTP2"
	// EchoProtocol sends each UDP datagram back. CCF calls this placeholder QUIC (CCF:
	// src/quic/quic_session.h).
	EchoProtocol = "QUIC"
)

// The defaults for limits that are zero in Interface (CCF:
// include/ccf/http_configuration.h, src/enclave/rpc_sessions.h).
const (
	DefaultBodyMax       = 1 << 20  // bytes
	DefaultHeaderMax     = 16 << 10 // bytes of a header name, and of a header value
	DefaultHeadersMax    = 256
	DefaultSoftCap       = 1000 // sessions
	DefaultHardCap       = 1010
	DefaultStreams       = 100
	DefaultInitialWindow = 64 << 10 // bytes
	DefaultFrameMax      = 16 << 10 // bytes
)

// Interface has the settings of one client interface. A zero limit means the default;
// sizes are in bytes.
type Interface struct {
	Name        string
	BindAddress string // host:port; port 0 selects a free port
	// AppProtocol is HTTP1Protocol (also if empty), HTTP2Protocol or EchoProtocol. The
	// first two use TCP. EchoProtocol uses UDP, and ignores all fields below except Log.
	AppProtocol string
	// MaxTarget is the maximum size of a path with its query, in bytes. 0 means 64 KiB or
	// MaxHeader for HTTP/1, and the limit of the head for HTTP/2.
	MaxTarget int
	// MaxBody is the maximum size of a body. MaxHeader is the maximum size of a header name
	// and of a header value. MaxHeaders is the maximum number of header lines. A whole head
	// can have 1 MiB, or twice MaxHeader if that is more.
	MaxBody, MaxHeader int64
	MaxHeaders         int
	// MaxAppBody replaces the default of MaxBody outside /gov and /node, if it is larger.
	MaxAppBody int64
	// MaxProposal replaces MaxBody for proposals, if it is larger.
	MaxProposal int64
	// SoftCap is the number of open sessions after which new sessions get status 503.
	// HardCap is the number after which new connections are closed at once.
	SoftCap, HardCap int
	// Sessions replaces both caps, if it is not zero. With so many open sessions, a new one ends an idle
	// one. See room.go and SessionsFor.
	Sessions int
	// Unsecured serves without TLS.
	Unsecured bool
	HTTP2     HTTP2
	// IdleTimeout closes a session that has no request in progress and sent or received
	// nothing for this time. It is checked about once a second. Zero means never.
	IdleTimeout time.Duration
	// GetCertificate is called for each new session. While it returns nil, new sessions
	// are closed at once. Not used if Unsecured.
	GetCertificate func() *tls.Certificate
	// Total counts the sessions of several interfaces together; may be nil.
	Total *Gauge
	// Budget limits the memory of several interfaces together; nil means no limit.
	Budget *Budget
	Pauses *shortage.Pauses // may be nil
	Log    *slog.Logger     // nil discards
}

// Gauge counts open sessions and records the peak. The zero value is ready to use. It is
// safe for concurrent use.
type Gauge struct{ active, peak atomic.Int64 }

// Read returns the number of open sessions, and the peak.
func (g *Gauge) Read() (active, peak int64) { return g.active.Load(), g.peak.Load() }

func (g *Gauge) add(n int64) {
	if g == nil {
		return
	}
	now := g.active.Add(n)
	for {
		peak := g.peak.Load()
		if now <= peak || g.peak.CompareAndSwap(peak, now) {
			return
		}
	}
}

// HTTP2 has the settings that are announced to HTTP/2 clients (RFC 9113 §6.5.2). Zero means
// the default.
type HTTP2 struct {
	MaxStreams    uint32 // maximum number of streams at the same time, per session
	InitialWindow int32  // bytes, per stream
	MaxFrame      uint32 // bytes, 16 KiB to 16 MiB - 1
}

// Session is the state that requests of one connection share. With HTTP/2, each stream has
// its own Session with the connection's ID. It belongs to the goroutine that runs the
// Handler.
type Session struct {
	ID        uint64 // unique within the Listener, from 1
	Interface string // its name
	// ClientCert is the DER certificate that the client presented, or nil. It
	// was not verified beyond the proof that the client holds its key.
	ClientCert []byte
	Remote     netip.AddrPort // of the client
	// Gone reports whether the client has closed the connection. It is nil if the context of
	// a request ends in this case, as with HTTP/2.
	Gone func() bool
	// Left is like Gone, but false for a client that has only closed its sending side and still waits.
	// It can take several calls to find that out. Any one goroutine may call it while Serve runs.
	Left func() bool
	// State belongs to the Handler.
	State any
	// Account counts the session's part of the node's budget; may be nil.
	Account *Account
	// Work is the request in progress.
	Work Work
	held int64 // bytes reserved by Hold
}

// Hold reserves memory for a response of n bytes that has to wait before it is sent. It
// replaces an earlier reservation, and reports whether the budget had room.
func (s *Session) Hold(n int64, priority bool) bool {
	s.Release()
	if !s.Account.Reserve(n, 0, priority) {
		if s.Work.turn == nil {
			return false
		}
		s.Account.Add(n) // a request with a turn may use everything, so the response always counts
	}
	s.held = n
	return true
}

// Release releases the memory that Hold has reserved.
func (s *Session) Release() {
	s.Account.Release(s.held)
	s.held = 0
}

// Handler responds to requests. Serve is called on the goroutine of the session, or of the
// stream. Several sessions call it at the same time. The Handler may keep the request. The
// response is read before the next call of that session, and is not kept. A nil response
// becomes an empty 500. ctx ends soon after the Listener's shutdown began, when there is
// still time to respond. With HTTP/2 it also ends with the stream. Serve must not panic.
type Handler interface {
	Serve(ctx context.Context, s *Session, r *app.Request) *app.Response
}

// Judge is a Handler that can refuse a request before its body arrives. Refuses is called
// if the client waits for permission to send the body (Expect: 100-continue), and with
// HTTP/2 if the body is larger than a window. nil permits the body. The request is as for
// Serve, without a body.
type Judge interface {
	Refuses(ctx context.Context, s *Session, r *app.Request) *app.Response
}

// Finisher is a Handler that has the last word on the response to each request whose target is
// known, also on the Listener's own refusals. If the head was refused, r has no header. Finish must
// not change resp, but can return a copy.
type Finisher interface {
	Finish(r *app.Request, resp *app.Response) *app.Response
}

// finish completes the refusal of a request that h has not served. r is nil if its target is not known.
func finish(h Handler, r *app.Request, resp *app.Response) *app.Response {
	if r == nil {
		return resp
	}
	return finishServed(h, r, requestKey(r), resp)
}

// finishServed names the request in its response, and applies h if it is a Finisher. key was read
// before h could change the request.
func finishServed(h Handler, r *app.Request, key string, resp *app.Response) *app.Response {
	resp = withRequestKey(resp, key)
	if f, ok := h.(Finisher); ok {
		return f.Finish(r, resp)
	}
	return resp
}

// Metrics are the counters of one Listener, as /node/metrics shows them
// (CCF: src/node/session_metrics.h).
type Metrics struct {
	Active  int64 // open sessions, also those over the soft cap
	Peak    int64 // most sessions that were open at a time
	SoftCap int64
	HardCap int64
	Errors  Errors
}

// Errors count refused requests by reason.
type Errors struct {
	Parsing                int64
	RequestPayloadTooLarge int64
	RequestHeaderTooLarge  int64
}

func (i Interface) withDefaults() Interface {
	setDefault(&i.AppProtocol, HTTP1Protocol)
	setDefault(&i.MaxBody, DefaultBodyMax)
	setDefault(&i.MaxHeader, DefaultHeaderMax)
	setDefault(&i.MaxHeaders, DefaultHeadersMax)
	if i.Sessions > 0 {
		i.SoftCap, i.HardCap = i.Sessions-i.Sessions/sparePart, i.Sessions
	}
	setDefault(&i.SoftCap, DefaultSoftCap)
	setDefault(&i.HardCap, DefaultHardCap)
	setDefault(&i.HTTP2.MaxStreams, DefaultStreams)
	setDefault(&i.HTTP2.InitialWindow, DefaultInitialWindow)
	setDefault(&i.HTTP2.MaxFrame, DefaultFrameMax)
	if i.Log == nil {
		i.Log = slog.New(slog.DiscardHandler)
	}
	return i
}

// bodyMax returns the maximum size of the body of a request to a path, in bytes.
func (i *Interface) bodyMax(path string) int64 {
	if path == "/gov/members/proposals:create" || path == "/gov/proposals" {
		return max(i.MaxBody, i.MaxProposal)
	}
	if i.MaxAppBody > i.MaxBody && i.MaxBody == DefaultBodyMax && !strings.HasPrefix(path, "/gov/") && !strings.HasPrefix(path, "/node/") {
		return i.MaxAppBody
	}
	return i.MaxBody
}

// headMax returns the maximum size of a whole head, in bytes. Twice this value fits into 32
// bits.
func (i *Interface) headMax() int {
	return int(max(headMax, 2*min(max(i.MaxHeader, int64(i.MaxTarget)), math.MaxInt32/4)))
}

func setDefault[T comparable](v *T, value T) {
	var zero T
	if *v == zero {
		*v = value
	}
}
