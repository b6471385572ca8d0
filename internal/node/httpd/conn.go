package httpd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"synod"
	"synod/app"
)

const (
	// lingerMax is how long a closed session still reads and drops the client's data.
	// Closing at once could destroy the last response.
	lingerMax = 2 * time.Second
	// idleLingerMax is lingerMax for an idle session of a node that drains. It is short, because
	// many clients do not watch their idle connections.
	idleLingerMax = 100 * time.Millisecond
	// writeStep is the number of bytes after which a write counts as activity.
	writeStep = 256 << 10
	// stepMax is the time limit for a client to read one part of a stream. While memory is
	// short, it applies to all responses.
	stepMax = 30 * time.Second
)

// past is a deadline that has always expired.
var past = time.Unix(1, 0)

// conn is one connection. It belongs to its goroutine, except for the fields that the
// sweeper uses.
type conn struct {
	l       *Listener
	raw     *net.TCPConn
	tls     *tls.Conn // nil if Unsecured
	rw      net.Conn  // tls or raw
	session Session
	capped  bool         // over the soft cap: its first request gets an error
	counted bool         // guarded by the Listener
	use     use          // guarded by the Listener
	h2      *http.Server // guarded by the Listener; nil until the HTTP/2 library has the connection
	account *Account

	last      atomic.Int64 // approximate time of the last activity
	responded atomic.Int64 // exact time of the last HTTP/1 response; 0 before the first
	busy      atomic.Int32 // requests being served
	streams   atomic.Int32 // open streams of HTTP/2, also those whose request is still arriving
	leaving   atomic.Bool  // the next response ends the session, because another one needs its place
	ending    bool         // for the sweeper: reads were stopped, writes are next
}

// run serves the connection until it ends.
func (c *conn) run(ctx context.Context, h Handler) {
	defer c.l.forget(c)
	defer c.account.close()
	defer c.raw.Close()
	if c.tls != nil {
		// Not HandshakeContext, because it starts a goroutine. The sweeper limits the time.
		//nolint:noctx // see above
		if err := c.tls.Handshake(); err != nil {
			c.debug(ctx, "TLS handshake failed", err)
			return
		}
		if certs := c.tls.ConnectionState().PeerCertificates; len(certs) > 0 {
			c.session.ClientCert = certs[0].Raw
		}
		c.touch()
		c.expectRequest()
	}
	if c.l.cfg.AppProtocol == HTTP2Protocol {
		c.serveHTTP2(ctx, h)
	} else {
		c.serveHTTP1(ctx, h)
	}
}

func (c *conn) debug(ctx context.Context, msg string, err error) {
	c.l.log.LogAttrs(ctx, slog.LevelDebug, msg, slog.Uint64("session", c.session.ID),
		slog.String("interface", c.session.Interface), slog.String("err", err.Error()))
}

// touch records activity.
func (c *conn) touch() { c.last.Store(c.l.clock.Load()) }

// endIfIdle ends a session without activity since deadline. First it stops only the reads,
// so that the session can still close properly. If the session is stuck in a write, the
// next call closes the connection. The caller holds the Listener's lock.
func (c *conn) endIfIdle(deadline int64) {
	if c.busy.Load() > 0 || c.last.Load() > deadline {
		return
	}
	if c.ending {
		_ = c.raw.SetDeadline(past)
		return
	}
	c.ending = true
	_ = c.raw.SetReadDeadline(past) // fails only if the connection is closed
}

// write sends b and records activity after each part. With limited, or while memory is short,
// each part has the time limit stepMax.
func (c *conn) write(b []byte, limited bool) error {
	for len(b) > 0 {
		due := c.partDeadline()
		if limited {
			due = time.Now().Add(stepMax)
		}
		if !due.IsZero() {
			_ = c.raw.SetWriteDeadline(due)
		}
		n, err := c.rw.Write(b[:min(len(b), writeStep)])
		c.touch()
		if err == nil && !due.IsZero() {
			_ = c.raw.SetWriteDeadline(time.Time{}) // later responses have their own time limit
		}
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}

// partDeadline returns the deadline for the next part of a large message. It is zero (no
// deadline) unless memory is short.
func (c *conn) partDeadline() time.Time {
	if c.l.cfg.Budget.isShort() && c.account.large() {
		return time.Now().Add(stepMax)
	}
	return time.Time{}
}

// close closes the connection properly. It waits a short time for the client to close too,
// so that the client can read the whole response. The session no longer counts.
func (c *conn) close() { c.closeWithin(lingerMax) }

func (c *conn) closeWithin(linger time.Duration) {
	c.l.release(c)
	if c.tls != nil {
		if err := c.tls.CloseWrite(); err != nil {
			return
		}
	}
	if err := c.raw.CloseWrite(); err != nil {
		return
	}
	_ = c.raw.SetReadDeadline(time.Now().Add(linger)) // fails only if the connection is closed
	// These bytes are not decrypted, because nobody needs them. After any error, the
	// connection is closed.
	_, _ = io.Copy(io.Discard, struct{ io.Reader }{c.raw})
}

// end closes a session if the client has nothing left to read.
func (c *conn) end() {
	if c.tls != nil {
		_ = c.tls.Close()
	}
}

// serve passes a request to the Handler. It releases in, the memory that receiving it has used.
// The response's body counts in the budget until the caller returns held. This function does
// not catch panics of the Handler.
func (c *conn) serve(ctx context.Context, h Handler, s *Session, r *app.Request, in *incoming) (resp *app.Response, held int64) {
	c.busy.Add(1)
	defer c.busy.Add(-1)
	defer c.touch()
	priority := HasPriority(r.Path)
	work, ok := c.l.cfg.Budget.Begin(ctx, r, int64(len(r.Body)))
	if !ok {
		in.release()
		return NoMemoryResponse(), 0
	}
	s.Work = work
	resp = h.Serve(ctx, s, r)
	work.End()
	s.Work = Work{}
	in.release()
	s.Release() // the response is counted again below, with its current size
	if resp == nil {
		return &app.Response{Status: 500}, 0
	}
	held = int64(len(resp.Body))
	if !c.account.Reserve(held, 0, priority) {
		return DroppedResponse(r.Method, resp), 0
	}
	return resp, held
}

// bodyTooLargeReason is the error text for a body over the limit.
const bodyTooLargeReason = "HTTP request body is too large"

// countFault adds a refused request to the metrics.
func (l *Listener) countFault(kind faultKind) {
	switch kind {
	case malformed:
		l.parsing.Add(1)
	case headerTooLarge, targetTooLong:
		l.headers.Add(1)
	case bodyTooLarge:
		l.bodies.Add(1)
	}
}

// faultResponse returns the response for a request with an HTTP fault.
func faultResponse(f *fault) *app.Response {
	switch f.kind {
	case unmet:
		return failure(synod.Errorf(417, synod.CodeInvalidHeaderValue, "%s.", f.reason))
	case malformed:
		return failure(synod.Errorf(400, synod.CodeInvalidHeaderValue, "%s.", f.reason))
	case bodyTooLarge:
		return failure(synod.Errorf(413, synod.CodeRequestBodyTooLarge, "%s.", f.reason))
	case targetTooLong:
		return failure(synod.Errorf(414, synod.CodeRequestTargetTooLong, "%s.", f.reason))
	default:
		return failure(synod.Errorf(431, synod.CodeRequestHeaderTooLarge, "%s.", f.reason))
	}
}

// softCapResponse responds to the first request of a session over the soft cap.
func softCapResponse() *app.Response {
	return failure(synod.Errorf(503, synod.CodeSessionCapExhausted,
		"Service is currently busy and unable to serve new connections"))
}

func failure(e *synod.Error) *app.Response {
	body, err := e.MarshalJSON()
	if err != nil {
		panic(err) // strings only: cannot fail
	}
	return &app.Response{
		Status: e.Status, Body: body, Close: true,
		Header: app.Header{{Name: "content-type", Value: "application/json"}},
	}
}

// expected reports whether a read ended for a normal reason, which is not logged.
func expected(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed)
}
