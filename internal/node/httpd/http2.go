package httpd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http2"

	"synod/app"
	_ "synod/internal/node/godebug" // keeps the library from logging frames
)

// streamCost is the approximate memory of a stream without its head and body, in bytes: a
// goroutine and the library's buffers. A client can have thousands of waiting streams.
const streamCost = 12 << 10

// errNotHTTP2 is the error for a client that does not begin with the HTTP/2 preface. It
// gets no response, even if it has announced HTTP/1.1 with ALPN. CCF does the same, and its
// test suites check it.
var errNotHTTP2 = errors.New("this interface accepts only HTTP/2 (app_protocol)")

// http2Server returns the library's two servers for one session. Sessions share none, because the library
// sends GOAWAY only to all sessions of a server.
func (l *Listener) http2Server() (*http.Server, *http2.Server, error) {
	if http2.VerboseLogs {
		return nil, nil, fmt.Errorf("interface %s: the library for HTTP/2 would log requests: remove http2debug from GODEBUG", l.cfg.Name)
	}
	base := &http.Server{ //nolint:gosec // it only has settings, and the Listener ends slow sessions
		ErrorLog: slog.NewLogLogger(l.log.Handler(), slog.LevelDebug),
		// This is twice the limit, so that most heads over the limit get our own error. For
		// even larger heads, the library closes the session. Only one head arrives at a
		// time in a session. Those of its streams are within the limit.
		MaxHeaderBytes: 2 * l.cfg.headMax(),
		// The library would refuse more than 500 headers with a page of HTML, whatever the
		// interface's own limit is. MaxHeaderBytes still bounds the memory of a head.
		MaxHeaderValueCount: 2 * l.cfg.headMax(),
	}
	server := &http2.Server{
		MaxConcurrentStreams:     l.cfg.HTTP2.MaxStreams,
		MaxReadFrameSize:         l.cfg.HTTP2.MaxFrame,
		MaxUploadBufferPerStream: l.cfg.HTTP2.InitialWindow,
	}
	if err := http2.ConfigureServer(base, server); err != nil {
		return nil, nil, fmt.Errorf("interface %s: configure HTTP/2: %w", l.cfg.Name, err)
	}
	return base, server, nil
}

// serveHTTP2 serves a session. It reads the preface itself. So a client with another
// protocol is disconnected at its first wrong byte, before any data is sent.
func (c *conn) serveHTTP2(ctx context.Context, h Handler) {
	var got [len(http2.ClientPreface)]byte
	for n := 0; n < len(got); {
		m, err := c.rw.Read(got[n:])
		c.touch()
		n += m
		if string(got[:n]) != http2.ClientPreface[:n] {
			c.l.countFault(malformed)
			c.debug(ctx, "a client does not use HTTP/2", errNotHTTP2)
			c.close()
			return
		}
		if err != nil && n < len(got) {
			if expected(err) || errors.Is(err, os.ErrDeadlineExceeded) {
				c.end()
			} else {
				c.debug(ctx, "read failed", err)
			}
			return
		}
	}
	var under net.Conn = &activeConn{c.rw, c}
	if c.tls != nil {
		under = &secureConn{activeConn{c.rw, c}, c.tls}
	}
	base, server, err := c.l.http2Server()
	if err != nil { // Listen has tried the same
		c.debug(ctx, "HTTP/2 failed", err)
		return
	}
	c.beginHTTP2(base)
	// With a BaseConfig, the library would serve the session on a copy, which goAway cannot reach.
	//nolint:staticcheck // deprecated for net/http's own server, which cannot be given one connection without ALPN
	server.ServeConn(under, &http2.ServeConnOpts{
		Context: ctx, Handler: &streams{c, h}, SawClientPreface: true,
	})
}

// beginHTTP2 frees the session from the deadline of Listener.stop. GOAWAY ends it instead, and the
// library must read during a response, because window updates arrive in this way.
func (c *conn) beginHTTP2(base *http.Server) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.h2, c.use.since = base, time.Now()
	if c.l.stopping.Load() {
		_ = c.raw.SetReadDeadline(time.Time{}) // fails only if the connection is closed
	}
}

// goAway tells an HTTP/2 session to finish. The library closes it after its last stream. The caller holds
// the Listener's lock.
func (c *conn) goAway() {
	if c.h2 != nil {
		// It does not wait, and the only possible error comes from the context, which never ends.
		_ = c.h2.Shutdown(context.Background())
	}
}

// activeConn records activity on the connection of an HTTP/2 session.
type activeConn struct {
	net.Conn
	c *conn
}

func (a *activeConn) Read(b []byte) (int, error) {
	n, err := a.Conn.Read(b)
	a.c.touch()
	return n, err
}

func (a *activeConn) Write(b []byte) (int, error) {
	n, err := a.Conn.Write(b)
	a.c.touch()
	return n, err
}

// secureConn is an activeConn with TLS. The library checks the TLS version and the cipher
// suite.
type secureConn struct {
	activeConn
	tls *tls.Conn
}

func (s *secureConn) ConnectionState() tls.ConnectionState { return s.tls.ConnectionState() }

// streams passes the streams of one session to the Handler.
type streams struct {
	c *conn
	h Handler
}

// ServeHTTP serves one stream.
func (s *streams) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer escape()
	if s.c.capped {
		s.c.l.release(s.c)
		s.send(w, r.Method, softCapResponse())
		return
	}
	s.c.streams.Add(1)
	defer s.c.streams.Add(-1)
	in := incoming{conn: s.c}
	session := Session{ID: s.c.session.ID, Interface: s.c.session.Interface, ClientCert: s.c.session.ClientCert, Remote: s.c.session.Remote, Account: s.c.account}
	req, f, err := s.request(w, r, &session, &in)
	if err != nil || f != nil {
		in.release()
	}
	if errors.Is(err, errNoRoom) {
		s.send(w, r.Method, finish(s.h, req, NoMemoryResponse()))
		return
	}
	if err != nil {
		return // the stream or the session ended
	}
	if in.refused != nil {
		s.send(w, r.Method, finish(s.h, req, in.refused))
		return
	}
	if f != nil {
		s.c.l.countFault(f.kind)
		if req == nil {
			req = bareRequest(r.Method, r.RequestURI)
		}
		s.send(w, r.Method, finish(s.h, req, faultResponse(f)))
		return
	}
	refusal, err := s.c.beginRequest(req.Path, in.caller)
	if err != nil {
		in.release()
		panic(http.ErrAbortHandler) // the library then resets the stream
	}
	if refusal != nil {
		in.release()
		s.send(w, r.Method, refusal)
		return
	}
	defer s.c.endRequest()
	key := requestKey(req)
	resp, held := s.c.serve(r.Context(), s.h, &session, req, &in)
	defer s.c.account.Release(held)
	resp = finishServed(s.h, req, key, resp)
	if !streamed(resp) {
		s.send(w, r.Method, resp)
		return
	}
	s.c.busy.Add(1)
	defer s.c.busy.Add(-1)
	s.c.sendStream(r.Context(), w, r.Method, resp)
}

// escape repeats a panic on a goroutine where the library cannot catch it; see the
// package's comment.
func escape() {
	if v := recover(); v != nil {
		if v == http.ErrAbortHandler { //nolint:errorlint // the value itself, and it is ours: see sendStream
			panic(v)
		}
		text := fmt.Sprintf("panic while serving a stream: %v\n\n%s", v, debug.Stack())
		// Goroutine: ends the process.
		go func() { panic(text) }()
		select {}
	}
}

// request converts a request of net/http, and applies the interface's limits. in has the
// memory that the request uses, also after a fault or an error.
func (s *streams) request(w http.ResponseWriter, r *http.Request, session *Session, in *incoming) (*app.Request, *fault, error) {
	req := &app.Request{Method: r.Method, Interface: s.c.session.Interface, ClientCert: s.c.session.ClientCert, Remote: s.c.session.Remote}
	req.URL, req.Path, req.Query = splitTarget(r.RequestURI)
	if most := s.c.l.cfg.MaxTarget; most > 0 && len(r.RequestURI) > most {
		return nil, &fault{kind: targetTooLong, reason: targetTooLongReason}, nil
	}
	count := 3 // :method, :scheme and :path count
	size := len(r.Method) + len(r.RequestURI) + len(r.Host)
	for name := range r.Trailer { // the library removes the Trailer header
		size += len(name)
	}
	if r.Host != "" {
		count++
		req.Header = append(req.Header, app.Field{Name: "host", Value: r.Host})
	}
	if hosts := r.Header["Host"]; len(hosts) > 1 || len(hosts) == 1 && !strings.EqualFold(hosts[0], r.Host) || !isHost(r.Host) {
		return nil, &fault{kind: malformed, reason: "There is more than one host, or it is not a name or address with an optional port"}, nil
	}
	if strings.Join(r.Header["Expect"], "") != "" { // the library removes and handles 100-continue
		return nil, &fault{kind: unmet, reason: "The only supported expectation is 100-continue"}, nil
	}
	for name, values := range r.Header {
		if count += len(values); name == "Host" {
			continue // already added
		}
		if int64(len(name)) > s.c.l.cfg.MaxHeader {
			return nil, &fault{kind: headerTooLarge, reason: "Header name is too large"}, nil
		}
		for _, v := range values {
			if int64(len(v)) > s.c.l.cfg.MaxHeader {
				return nil, &fault{kind: headerTooLarge, reason: "Header value is too large"}, nil
			}
			size += len(name) + len(v)
		}
		req.Header = append(req.Header, app.Field{Name: strings.ToLower(name), Value: values[0]})
	}
	if count > s.c.l.cfg.MaxHeaders {
		return nil, &fault{kind: headerTooLarge, reason: "Too many headers"}, nil
	}
	if size > s.c.l.cfg.headMax() {
		return nil, &fault{kind: headerTooLarge, reason: headTooLargeReason}, nil
	}
	most := s.c.l.cfg.bodyMax(req.Path)
	if r.ContentLength > most {
		return req, &fault{kind: bodyTooLarge, reason: bodyTooLargeReason}, nil
	}
	in.begin(req)
	if err := in.reserve(size+streamCost, 0); err != nil || r.Body == http.NoBody {
		return req, nil, err
	}
	s.c.expectBody(in.caller)
	// The library does not report whether the client waits for permission. It sends the
	// permission when the body is first read. A client that does not wait has sent at most
	// one window so far.
	if judge, ok := s.h.(Judge); ok && r.ContentLength > int64(s.c.l.cfg.HTTP2.InitialWindow) {
		if in.refused = judge.Refuses(r.Context(), session, req); in.refused != nil {
			return req, &fault{kind: unwanted}, nil
		}
	}
	body, err := in.readAll(&timedBody{r.Body, http.NewResponseController(w), s.c}, r.ContentLength, most)
	if err != nil {
		return req, nil, err
	}
	if int64(len(body)) > most {
		return req, &fault{kind: bodyTooLarge, reason: bodyTooLargeReason}, nil
	}
	if len(body) > 0 {
		req.Body = body
	}
	return req, nil, nil
}

// timedBody is a body with a deadline for each part while memory is short.
type timedBody struct {
	io.Reader
	control *http.ResponseController
	c       *conn
}

func (t *timedBody) Read(b []byte) (int, error) {
	if t.c.account.large() {
		if err := t.control.SetReadDeadline(t.c.partDeadline()); err != nil {
			return 0, err
		}
	}
	return t.Reader.Read(b)
}

// send sends a response on its stream.
func (s *streams) send(w http.ResponseWriter, method string, resp *app.Response) {
	status := finalStatus(resp.Status)
	body := bodyOf(status, resp)
	header := w.Header()
	// A field without values prevents the library's defaults.
	header["Date"], header["Content-Type"] = nil, nil
	length := strconv.Itoa(len(body))
	for _, f := range resp.Header {
		switch {
		case equalName(f.Name, "content-length"):
			if method == http.MethodHead {
				length = f.Value
			}
		case isName(f.Name) && !framesMessage(f.Name):
			header.Add(f.Name, f.Value)
		}
	}
	header.Set("Content-Length", length)
	if resp.Close {
		header.Set("Connection", "close") // the library then sends GOAWAY
	}
	w.WriteHeader(status)
	if method == http.MethodHead {
		return
	}
	control := http.NewResponseController(w)
	for len(body) > 0 {
		n := min(len(body), writeStep)
		if s.c.account.large() && control.SetWriteDeadline(s.c.partDeadline()) != nil {
			return
		}
		if _, err := w.Write(body[:n]); err != nil {
			return // the stream has ended
		}
		body = body[n:]
	}
}
