package httpd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"synod/app"
)

const (
	bufferMin = 4 << 10  // buffer size of a waiting session
	bufferMax = 16 << 10 // maximum size of a buffer that is kept for the next request
)

// http1 is a session with HTTP/1.
type http1 struct {
	*conn
	head    head
	buf     []byte // buf[r:w] has received bytes that no finished request has used
	r, w    int
	scratch []byte
	out     []byte
	in      incoming // the request that is arriving
	grown   int64    // memory of buf that counts in the session's account
	probed  int      // bytes of the next response that left has sent
	closing bool     // the response has announced the end of the session
	// judge asks the Handler about a request whose client has not sent the body yet. It is
	// nil if the Handler is not a Judge.
	judge func(*app.Request) *app.Response
}

func newHTTP1(c *conn) *http1 {
	cfg := &c.l.cfg
	return &http1{
		conn: c, buf: make([]byte, bufferMin), in: incoming{conn: c},
		head: head{sizeMax: int(cfg.MaxHeader), countMax: cfg.MaxHeaders, maxTarget: cfg.MaxTarget, totalMax: cfg.headMax()},
	}
}

func (c *conn) serveHTTP1(ctx context.Context, h Handler) {
	s := newHTTP1(c)
	if c.capped {
		if err := s.fill(false); err == nil {
			s.refuse(ctx, "", softCapResponse())
		}
		return
	}
	defer s.in.release()
	c.session.Left = s.left
	if judge, ok := h.(Judge); ok {
		s.judge = func(r *app.Request) *app.Response { return judge.Refuses(ctx, &c.session, r) }
	}
	for {
		req, f, err := s.next()
		if errors.Is(err, errNoRoom) {
			s.refuse(ctx, methods[s.head.method], finish(h, req, NoMemoryResponse()))
			return
		}
		if err != nil {
			s.readFailed(ctx, err)
			return
		}
		if f != nil {
			c.l.countFault(f.kind)
			switch f.kind {
			case malformed:
				s.refuse(ctx, "", finish(h, req, unparsable(f, s.buf[s.r:s.w])))
			case unwanted:
				s.refuse(ctx, methods[s.head.method], finish(h, req, s.in.refused))
			default:
				s.refuse(ctx, methods[s.head.method], finish(h, req, faultResponse(f)))
			}
			return
		}
		key := requestKey(req)
		resp, held := c.serve(ctx, h, &c.session, req, &s.in)
		resp = finishServed(h, req, key, resp)
		if streamed(resp) {
			c.busy.Add(1)
			err := s.stream(ctx, req.Method, resp)
			c.busy.Add(-1)
			if err != nil {
				c.debug(ctx, "stream broken off", fmt.Errorf("a %T", err)) // an application's text can be private
				return
			}
			s.account.Release(held)
			if resp.Length == 0 || s.closing || s.head.closes() {
				c.close()
				return
			}
			s.finished()
			continue
		}
		if err := s.respond(req.Method, resp); err != nil {
			c.debug(ctx, "response not sent", err)
			return
		}
		s.account.Release(held)
		if s.closing || s.head.closes() {
			c.close()
			return
		}
		s.finished()
	}
}

// readFailed ends the session after a failed read. The client has disconnected, or a
// deadline of the sweeper, or of a Listener that drains, has passed.
func (s *http1) readFailed(ctx context.Context, err error) {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded) && s.l.draining.Load():
		s.closeWithin(idleLingerMax) // a late request must not reset the connection under earlier responses
	case errors.Is(err, os.ErrDeadlineExceeded):
		s.l.release(s.conn)
		s.end()
	case expected(err):
		s.end()
	default:
		s.debug(ctx, "read failed", err)
	}
}

// refuse responds without the Handler, and closes the session. method is empty if it is not
// known yet.
func (s *http1) refuse(ctx context.Context, method string, resp *app.Response) {
	s.l.release(s.conn)
	s.head.reset()
	s.head.close = true // announced, so that clients do not reuse the connection
	if err := s.respond(method, resp); err != nil {
		s.debug(ctx, "response not sent", err)
		return
	}
	s.close()
}

// unparsable returns CCF's response to data that is not HTTP. CCF's tests compare the text,
// which ends with the received bytes (CCF: src/http/http_session.h).
func unparsable(f *fault, received []byte) *app.Response {
	body := append([]byte("Unable to parse data as a HTTP request. At byte "), strconv.Itoa(f.at)...)
	body = append(body, ": "...)
	body = append(body, f.reason...)
	body = append(body, ". What was received:\n"...)
	return &app.Response{
		Status: 400, Body: append(body, received...), Close: true,
		Header: app.Header{{Name: "content-type", Value: "text/plain"}},
	}
}

// next reads one request. After a fault, buf[r:w] has the received bytes, or the last part
// of them.
func (s *http1) next() (*app.Request, *fault, error) {
	s.head.reset()
	s.in = incoming{conn: s.conn}
	for begun := false; ; {
		done, f := s.head.parse(s.buf[s.r:s.w])
		if f != nil {
			return s.head.requestLine(s.buf[s.r:s.w]), f, nil
		}
		if done {
			break
		}
		s.dropEmptyLines()
		if s.w > s.r && !begun { // only once, or a head that never ends would keep its session
			begun = true
			s.expectRequest()
		}
		if err := s.fill(s.w > s.r); err != nil {
			return nil, nil, err
		}
	}
	var req *app.Request
	req, s.scratch = s.head.request(s.buf[s.r:s.w], s.scratch)
	if cap(s.scratch) > bufferMax {
		s.scratch = nil // free it now, because the body may take a long time
	}
	req.ClientCert, req.Interface, req.Remote = s.session.ClientCert, s.session.Interface, s.session.Remote
	s.in.begin(req)
	if s.head.chunked || s.head.length > int64(s.w-s.r-s.head.pos) {
		s.expectBody(s.in.caller)
	}
	var f *fault
	var err error
	switch {
	case s.head.length > s.l.cfg.bodyMax(req.Path):
		f = &fault{bodyTooLarge, bodyTooLargeReason, s.head.pos}
	case s.unwanted(req):
		f = &fault{unwanted, "", s.head.pos}
	case s.head.chunked:
		req.Body, f, err = s.chunkedBody(s.l.cfg.bodyMax(req.Path))
	case s.head.length > 0:
		req.Body, err = s.sizedBody(s.head.length)
	default:
		s.r += s.head.pos
	}
	if f != nil || err != nil {
		return req, f, err
	}
	s.in.refused, err = s.beginRequest(req.Path, s.in.caller)
	if s.in.refused != nil {
		f = &fault{unwanted, "", s.head.pos}
	}
	return req, f, err
}

// unwanted reports whether the Handler refuses a request whose client waits for permission
// to send the body.
func (s *http1) unwanted(req *app.Request) bool {
	if s.head.chunked || s.head.length > int64(s.w-s.r-s.head.pos) {
		if s.head.waits && s.judge != nil {
			s.in.refused = s.judge(req)
			return s.in.refused != nil
		}
		return false
	}
	s.head.waits = false // the body has already arrived
	return false
}

// goOn tells a waiting client to send the body (RFC 9110 §10.1.1).
func (s *http1) goOn() error {
	if !s.head.waits {
		return nil
	}
	s.head.waits = false
	return s.write([]byte("HTTP/1.1 100 Continue\r\n\r\n"), false)
}

// dropEmptyLines removes empty lines before the request line, so that any number of them
// needs no memory.
func (s *http1) dropEmptyLines() {
	switch s.head.state {
	case inStart:
		s.r, s.w = 0, 0
	case inStartLF:
		s.buf[0] = '\r'
		s.r, s.w = 0, 1
	default:
		return
	}
	s.head.pos, s.head.begin = s.w, 0
}

// read reads from the client. A request that has begun may arrive after the grace for idle
// sessions; the idle timeout bounds it, and drainMax at the stop.
func (s *http1) read(b []byte, begun bool) (int, error) {
	n, err := s.rw.Read(b)
	if n == 0 && begun && errors.Is(err, os.ErrDeadlineExceeded) && s.l.draining.Load() && s.raw.SetReadDeadline(time.Time{}) == nil {
		n, err = s.rw.Read(b)
	}
	s.touch()
	return n, err
}

// fill reads more bytes and keeps buf[r:w]. begun is as for read.
func (s *http1) fill(begun bool) error {
	if s.w == len(s.buf) {
		if s.r > 0 {
			s.w = copy(s.buf, s.buf[s.r:s.w])
			s.r = 0
		} else {
			if len(s.buf) >= bufferMax {
				if !s.account.Reserve(int64(len(s.buf)), s.grown, s.in.priority) {
					return errNoRoom
				}
				s.grown += int64(len(s.buf))
			}
			s.buf = append(s.buf, make([]byte, len(s.buf))...)
		}
	}
	n, err := s.read(s.buf[s.w:], begun)
	s.w += n
	if n > 0 {
		return nil
	}
	return err
}

// sizedBody reads a body of n bytes, in most cases without a copy.
func (s *http1) sizedBody(n int64) ([]byte, error) {
	at := s.r + s.head.pos
	here := min(int64(s.w-at), n)
	body, err := s.in.grow(nil, n)
	if err != nil {
		return nil, err
	}
	body = append(body, s.buf[at:at+int(here)]...)
	s.r = at + int(here)
	for int64(len(body)) < n {
		if body, err = s.in.grow(body, n); err != nil {
			return nil, err
		}
		if err := s.goOn(); err != nil {
			return nil, err
		}
		m, err := s.read(body[len(body):cap(body)], true)
		body = body[:len(body)+m]
		if err != nil && int64(len(body)) < n {
			return nil, unexpected(err)
		}
	}
	return body, nil
}

// chunkedBody reads a chunked body. The received bytes stay in the buffer while there is
// room, because an error response shows them if the body is malformed.
func (s *http1) chunkedBody(most int64) ([]byte, *fault, error) {
	d := chunked{bodyMax: most, extraMax: s.l.cfg.MaxHeader}
	at := s.r + s.head.pos
	for {
		before := cap(d.body)
		n, done, f := d.feed(s.buf[at:s.w])
		at += n
		if err := s.in.reserve(cap(d.body)-before, len(d.body)); err != nil {
			return nil, nil, err
		}
		if f != nil {
			f.at = at - s.r
			return nil, f, nil
		}
		if done {
			s.r = at
			return d.body, nil, nil
		}
		if s.w == len(s.buf) {
			s.r, s.w = 0, 0
		}
		kept := s.w
		if err := s.goOn(); err != nil {
			return nil, nil, err
		}
		if err := s.fill(true); err != nil {
			return nil, nil, unexpected(err)
		}
		at = kept
	}
}

// unexpected replaces io.EOF by io.ErrUnexpectedEOF, for an end in the middle of a body.
func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// respond sends a response. Head and body are one write, unless the body is large.
func (s *http1) respond(method string, resp *app.Response) error {
	head, body := appendHead(s.out[:0], method, resp, s.persistence(resp))
	first := min(len(body), max(0, bufferMax-len(head)))
	head = append(head, body[:first]...)
	err := s.writeHead(head, false)
	if err == nil && first < len(body) {
		err = s.write(body[first:], false)
	}
	if cap(head) <= bufferMax {
		s.out = head
	}
	return err
}

// persistence returns the value of the response's connection header, or "" if it needs none.
// The last response of a session says so (RFC 9112 §9.6). Otherwise a quick client sends its
// next request before it sees the end, gets no response, and cannot know whether it ran.
// It records the decision, because the Listener can begin to drain while the response is sent.
func (s *http1) persistence(resp *app.Response) string {
	s.closing = s.head.close || resp.Close || s.l.draining.Load() || s.leaving.Load()
	switch {
	case s.closing:
		return "close"
	case s.head.major == '1' && s.head.minor == '0' && s.head.keepAlive:
		return "keep-alive"
	}
	return ""
}

// finished makes the session idle, and releases the memory of a large request.
func (s *http1) finished() {
	s.endRequest()
	s.responded.Store(int64(time.Since(s.l.started)))
	if s.r == s.w {
		s.r, s.w = 0, 0
		if len(s.buf) > bufferMax {
			s.buf = make([]byte, bufferMin)
			s.account.Release(s.grown)
			s.grown = 0
		}
	}
}
