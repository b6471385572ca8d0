package httpd

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"synod/app"
)

// streamed reports whether the body of a response is written by its Stream function. For a
// status without a body, it is not.
func streamed(resp *app.Response) bool {
	status := finalStatus(resp.Status)
	return resp.Stream != nil && status != http.StatusNoContent && status != http.StatusNotModified
}

// bufferingHeader tells nginx whether to collect a response. By default it does, and so holds a feed's events back.
const bufferingHeader = "x-accel-buffering"

// needsNoBuffering reports whether a stream must ask proxies to pass each part on at once. One with a length is a
// file, for which a buffer does no harm. An application's own choice stays.
func needsNoBuffering(resp *app.Response) bool {
	return resp.Length <= 0 && !resp.Header.Has(bufferingHeader)
}

// errLength ends a stream whose size differs from the announced length.
var errLength = errors.New("a streamed response does not have the announced length")

// stream sends a body while it is produced. If its length is unknown, the session ends
// after it. HTTP/1.1 clients get the body in chunks. For older clients, the end of the
// connection ends the body. Data that the client sends in the meantime is not read.
func (s *http1) stream(ctx context.Context, method string, resp *app.Response) error {
	known := resp.Length > 0
	chunks := !known && s.head.major == '1' && s.head.minor != '0'
	head := appendStatus(s.out[:0], finalStatus(resp.Status))
	for _, f := range resp.Header {
		if isName(f.Name) && !framesMessage(f.Name) {
			head = appendField(head, f.Name, f.Value)
		}
	}
	if needsNoBuffering(resp) {
		head = appendField(head, bufferingHeader, "no")
	}
	switch {
	case known:
		head = appendField(head, "content-length", strconv.FormatInt(resp.Length, 10))
		if p := s.persistence(resp); p != "" {
			head = appendField(head, "connection", p)
		}
	case chunks:
		head = appendField(head, "connection", "close")
		head = appendField(head, "transfer-encoding", "chunked")
	default:
		head = appendField(head, "connection", "close")
	}
	if err := s.writeHead(append(head, "\r\n"...), true); err != nil || method == http.MethodHead {
		return err
	}
	left := resp.Length
	err := resp.Stream(ctx, s.countParts(func(b []byte) error {
		if len(b) == 0 {
			return nil // an empty chunk would end the body
		}
		if left -= int64(len(b)); known && left < 0 {
			return errLength
		}
		if !chunks {
			return s.write(b, true)
		}
		out := strconv.AppendUint(s.out[:0], uint64(len(b)), 16)
		out = append(append(append(out, "\r\n"...), b...), "\r\n"...)
		if cap(out) <= bufferMax {
			s.out = out
		}
		return s.write(out, true)
	}))
	switch {
	case err != nil:
		return err
	case known && left != 0:
		return errLength
	case !chunks:
		return nil
	}
	return s.write([]byte("0\r\n\r\n"), true)
}

// countParts counts the parts of a stream in the session's account while they are sent.
func (c *conn) countParts(send func([]byte) error) func([]byte) error {
	return func(b []byte) error {
		n := int64(len(b))
		if !c.account.Reserve(n, 0, false) {
			return errNoRoom
		}
		defer c.account.Release(n)
		return send(b)
	}
}

// sendStream sends a body on an HTTP/2 stream while it is produced.
func (c *conn) sendStream(ctx context.Context, w http.ResponseWriter, method string, resp *app.Response) {
	header := w.Header()
	header["Date"], header["Content-Type"] = nil, nil
	for _, f := range resp.Header {
		if isName(f.Name) && !framesMessage(f.Name) && !equalName(f.Name, "content-length") {
			header.Add(f.Name, f.Value)
		}
	}
	if needsNoBuffering(resp) {
		header.Set(bufferingHeader, "no")
	}
	if resp.Length > 0 {
		header.Set("content-length", strconv.FormatInt(resp.Length, 10))
	}
	w.WriteHeader(finalStatus(resp.Status))
	control := http.NewResponseController(w)
	if err := control.Flush(); err != nil || method == http.MethodHead {
		return
	}
	err := resp.Stream(ctx, c.countParts(func(b []byte) error {
		if err := control.SetWriteDeadline(time.Now().Add(stepMax)); err != nil {
			return err
		}
		if _, err := w.Write(b); err != nil {
			return err
		}
		return control.Flush()
	}))
	if err != nil {
		panic(http.ErrAbortHandler) // the library then resets the stream
	}
}
