package frontend

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
)

// The messages between two nodes for a forwarded request. Integers are big-endian. A byte
// string has its length in 4 bytes before it. Header fields are a list of names and values,
// with their number in 4 bytes before it. docs/reference/formats/forwarding.md has the order. Every
// message has exactly one encoding.
const (
	wireVersion = 1
	// forwardedMax is the maximum size of a request and of a response, in bytes. No
	// transaction can be larger.
	forwardedMax = apply.EntryMax

	flagUnsecured = 1 // request flag: the interface has no TLS
	flagClose     = 1 // response flag: the session ends
)

// forwardedRequest is a request that a follower sends to the primary.
type forwardedRequest struct {
	iface     string // name of the interface on the node that forwards
	unsecured bool
	sessionID uint64
	view      synod.View // view of the session
	seen      synod.TxID // newest transaction that the session has seen
	timeout   time.Duration
	req       *app.Request
}

// forwardedResponse is the primary's response.
type forwardedResponse struct {
	ran  synod.View // view in which the request ran; 0 if it did not run
	seen synod.TxID // newest transaction that the session has seen after this response
	resp *app.Response
}

var errTooLarge = fmt.Errorf("The request has more than %d bytes, which is the most that can be forwarded.", forwardedMax) //nolint:staticcheck // shown to clients

func encodeRequest(r *forwardedRequest) ([]byte, error) {
	size := 64 + len(r.iface) + len(r.req.Method) + len(r.req.URL) + len(r.req.Body) + len(r.req.ClientCert) + fieldsSize(r.req.Header)
	if size > forwardedMax {
		return nil, errTooLarge
	}
	flags := byte(0)
	if r.unsecured {
		flags = flagUnsecured
	}
	b := append(make([]byte, 0, size), wireVersion, flags)
	for _, n := range []uint64{r.sessionID, uint64(r.view), uint64(r.seen.View), uint64(r.seen.SeqNo)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = binary.BigEndian.AppendUint32(b, uint32(min(max(r.timeout.Milliseconds(), 0), math.MaxUint32)))
	b = appendBytes(b, r.req.Body)
	b = appendBytes(b, r.req.ClientCert)
	b = appendBytes(b, r.iface)
	b = appendBytes(b, r.req.Method)
	b = appendBytes(b, r.req.URL)
	return appendFields(b, r.req.Header), nil
}

// parseRequest decodes a result of encodeRequest. The request shares memory with b.
func parseRequest(b []byte) (*forwardedRequest, error) {
	d, flags, err := newDecoder(b)
	if err != nil {
		return nil, err
	}
	r := &forwardedRequest{unsecured: flags == flagUnsecured, req: &app.Request{}}
	if flags&^flagUnsecured != 0 {
		return nil, fmt.Errorf("the flags are %#x", flags)
	}
	r.sessionID = d.uint64()
	r.view = synod.View(d.uint64())
	r.seen = synod.TxID{View: synod.View(d.uint64()), SeqNo: synod.SeqNo(d.uint64())}
	r.timeout = time.Duration(d.uint32()) * time.Millisecond
	r.req.Body = d.bytes()
	r.req.ClientCert = d.bytes()
	text := d.text()
	r.iface = text.string()
	r.req.Method = text.string()
	r.req.URL = text.string()
	r.req.Header = text.fields()
	if err := text.end(); err != nil {
		return nil, err
	}
	r.req.Path, r.req.Query, _ = strings.Cut(r.req.URL, "?")
	return r, r.check()
}

// check refuses requests that no front end would have forwarded.
func (r *forwardedRequest) check() error {
	switch {
	case r.unsecured && r.req.ClientCert != nil:
		return errors.New("a client certificate on an interface without TLS")
	case !only(r.req.Method, func(c byte) bool { return 'A' <= c && c <= 'Z' || c == '-' }):
		return fmt.Errorf("the method is %q", r.req.Method)
	case r.req.URL == "" || r.req.URL[0] != '/' || !only(r.req.URL, func(c byte) bool { return c > ' ' && c != 0x7f && c != '#' }):
		return fmt.Errorf("the URL is %q", r.req.URL)
	}
	for _, f := range r.req.Header {
		if !only(f.Name, func(c byte) bool { return c > ' ' && c != 0x7f && c != ':' && (c < 'A' || c > 'Z') }) {
			return fmt.Errorf("a header field has the invalid name %q", f.Name)
		}
		if strings.ContainsAny(f.Value, "\r\n\x00") {
			return fmt.Errorf("the header field %s contains a line break or a zero byte", f.Name)
		}
	}
	return nil
}

// only reports whether s is not empty and has only allowed bytes.
func only(s string, allowed func(byte) bool) bool {
	for i := range len(s) {
		if !allowed(s[i]) {
			return false
		}
	}
	return s != ""
}

// encodeResponse encodes a response. It never fails: if the response is too large or has an
// invalid status, it encodes an error with the transaction ID instead.
func encodeResponse(a *forwardedResponse) []byte {
	resp := a.resp
	if size := 64 + fieldsSize(resp.Header) + len(resp.Body); size > forwardedMax {
		id := resp.Header.Get(txHeader)
		resp = failure(synod.Errorf(500, synod.CodeInternalError,
			"The response has %d bytes; at most %d can be forwarded. The request was executed.", size, forwardedMax))
		if id != "" {
			resp.Header.Set(txHeader, id)
		}
	}
	flags, status := byte(0), resp.Status
	if resp.Close {
		flags = flagClose
	}
	if status < 100 || status > 999 {
		status = 500
	}
	b := append(make([]byte, 0, 64+fieldsSize(resp.Header)+len(resp.Body)), wireVersion, flags)
	for _, n := range []uint64{uint64(a.ran), uint64(a.seen.View), uint64(a.seen.SeqNo)} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	b = binary.BigEndian.AppendUint32(b, uint32(status))
	b = appendBytes(b, resp.Body)
	return appendFields(b, resp.Header)
}

// parseResponse decodes a result of encodeResponse. The response shares memory with b. The header
// fields come from a handler and are not checked here.
func parseResponse(b []byte) (*forwardedResponse, error) {
	d, flags, err := newDecoder(b)
	if err != nil {
		return nil, err
	}
	if flags&^flagClose != 0 {
		return nil, fmt.Errorf("the flags are %#x", flags)
	}
	a := &forwardedResponse{resp: &app.Response{Close: flags == flagClose}}
	a.ran = synod.View(d.uint64())
	a.seen = synod.TxID{View: synod.View(d.uint64()), SeqNo: synod.SeqNo(d.uint64())}
	a.resp.Status = int(d.uint32())
	a.resp.Body = d.bytes()
	text := d.text()
	a.resp.Header = text.fields()
	if err := text.end(); err != nil {
		return nil, err
	}
	if a.resp.Status < 100 || a.resp.Status > 999 {
		return nil, fmt.Errorf("the status is %d", a.resp.Status)
	}
	return a, nil
}

func appendBytes[T []byte | string](b []byte, s T) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...) //nolint:gosec // a request is far smaller than 4 GiB
}

func appendFields(b []byte, fields app.Header) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(fields))) //nolint:gosec // a request is far smaller than 4 GiB
	for _, f := range fields {
		b = appendBytes(appendBytes(b, f.Name), f.Value)
	}
	return b
}

func fieldsSize(fields app.Header) int {
	n := 0
	for _, f := range fields {
		n += 8 + len(f.Name) + len(f.Value)
	}
	return n
}
