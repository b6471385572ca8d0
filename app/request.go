package app

import (
	"context"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Field is one header field; names are lower case.
type Field struct{ Name, Value string }

// Header is a list of fields in the order received or to be sent.
type Header []Field

// Get returns the first value of a lower-case name, or "".
func (h Header) Get(name string) string {
	for i := range h {
		if h[i].Name == name {
			return h[i].Value
		}
	}
	return ""
}

// Has reports whether a field with this lower-case name is present.
func (h Header) Has(name string) bool {
	for i := range h {
		if h[i].Name == name {
			return true
		}
	}
	return false
}

// Set replaces all fields with this name by one field.
func (h *Header) Set(name, value string) {
	name = strings.ToLower(name)
	for i := range *h {
		if (*h)[i].Name == name {
			(*h)[i].Value = value
			return
		}
	}
	if *h == nil {
		*h = make(Header, 0, 2) // most responses have a content type and a transaction ID
	}
	*h = append(*h, Field{name, value})
}

// Delete removes the fields with this lower-case name.
func (h *Header) Delete(name string) {
	*h = slices.DeleteFunc(*h, func(f Field) bool { return f.Name == name })
}

// Request is one HTTP request as a front end received it. It is read-only.
type Request struct {
	Method string // upper case
	URL    string // target as received, without its fragment
	Path   string // undecoded, with the front end's prefix
	Query  string // undecoded, without "?"
	Header Header
	Body   []byte
	// Interface is the name of the interface that received the request.
	Interface string
	// Remote is the source address of the client's connection, which can be a proxy. It is
	// zero for a request that another node has forwarded.
	Remote netip.AddrPort
	// ClientCert is the DER certificate that the client presented in the TLS
	// handshake, or nil. It was not verified in any way.
	ClientCert []byte
}

// DecodedQuery returns the whole query with %XX and + decoded, before it is split into
// parameters. A malformed escape stays unchanged (CCF: src/http/http_rpc_context.h).
func (r *Request) DecodedQuery() string { return unescapeQuery(r.Query) }

// QueryValue returns the first value of a query parameter and whether it is
// present; "foo" and "foo=" both mean an empty value. The query is split before it is
// decoded, so an escaped & or = is part of its name or value.
func (r *Request) QueryValue(name string) (string, bool) {
	if r.Query == "" {
		return "", false
	}
	for part := range strings.SplitSeq(r.Query, "&") {
		if k, v, _ := strings.Cut(part, "="); unescapeQuery(k) == name {
			return unescapeQuery(v), true
		}
	}
	return "", false
}

func unescapeQuery(s string) string {
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return unescapeLenient(s)
}

func unescapeLenient(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '+':
			b.WriteByte(' ')
		case s[i] == '%' && i+2 < len(s) && isHex(s[i+1]) && isHex(s[i+2]):
			b.WriteByte(unhex(s[i+1])<<4 | unhex(s[i+2]))
			i += 2
		default:
			b.WriteByte(s[i])
		}
	}
	return b.String()
}

func isHex(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'f' || 'A' <= c && c <= 'F'
}

func unhex(c byte) byte {
	switch {
	case c <= '9':
		return c - '0'
	case c <= 'F':
		return c - 'A' + 10
	default:
		return c - 'a' + 10
	}
}

// Response is the response to a request.
type Response struct {
	Status int
	Header Header
	Body   []byte
	// Close asks the front end to close the session after this response.
	Close bool
	// Stream, if not nil, writes the body instead of Body. It runs after the header was sent.
	// If it returns an error, the body ends in a way that the client detects as incomplete.
	// send returns when the bytes are being sent, or an error if the client does not read or
	// has disconnected. ctx ends when the node stops, or when it notices that the client has
	// disconnected. An HTTP/1 session closes after a stream, unless Length is set.
	Stream func(ctx context.Context, send func([]byte) error) error
	// Length is the number of bytes that Stream sends; 0 if unknown.
	Length int64
}
