package httpd

import "math"

// framing has the values of a head that define the bytes after it.
type framing struct {
	length    int64 // Content-Length, or lengthAbsent
	chunked   bool
	close     bool // the client asked to close
	keepAlive bool // the client asked to keep an HTTP/1.0 connection
	hosted    bool // there was a Host header
	waits     bool // the client waits for permission to send the body
	demands   bool // the client has another expectation, which is not supported
}

const lengthAbsent = -1

// parseField parses bytes of a header line. It checks the length limit of each element
// before the next byte. So the result does not depend on how many bytes have arrived.
func (h *head) parseField(b []byte) *fault {
	c := b[h.pos]
	switch h.state {
	case inLine:
		if c == '\r' {
			h.state = inEndLF
			break
		}
		if class[c]&isToken == 0 {
			return h.bad("bad first byte of a header line")
		}
		if len(h.fields) >= h.countMax {
			return &fault{headerTooLarge, "Too many headers", h.pos}
		}
		h.fields = append(h.fields, field{name: h.pos})
		h.state = inName
		return nil
	case inName:
		return h.parseName(b)
	case inSpace:
		if h.pos-h.mark > h.sizeMax {
			return &fault{headerTooLarge, "Header value is too large", h.pos}
		}
		if c == ' ' || c == '\t' {
			break
		}
		h.fields[len(h.fields)-1].value = h.pos
		h.state = inValue
		return nil
	case inValue:
		return h.parseValue(b)
	case inValueLF:
		if c != '\n' {
			return h.bad("expected LF after a header line")
		}
		if f := h.endField(b); f != nil {
			return f
		}
		h.state = inLine
	}
	h.pos++
	return nil
}

func (h *head) parseName(b []byte) *fault {
	last := &h.fields[len(h.fields)-1]
	i := h.pos
	for i < len(b) && class[b[i]]&isToken != 0 {
		i++
	}
	if i-last.name > h.sizeMax {
		return &fault{headerTooLarge, "Header name is too large", last.name + h.sizeMax}
	}
	h.pos = i
	if i == len(b) {
		return nil
	}
	if b[i] != ':' {
		return h.bad("bad byte in a header name")
	}
	last.nameEnd = i
	h.pos++
	h.mark, h.state = h.pos, inSpace
	return nil
}

func (h *head) parseValue(b []byte) *fault {
	last := &h.fields[len(h.fields)-1]
	i := h.pos
	for i < len(b) && class[b[i]]&isValue != 0 {
		i++
	}
	if i-last.value > h.sizeMax {
		return &fault{headerTooLarge, "Header value is too large", last.value + h.sizeMax}
	}
	h.pos = i
	if i == len(b) {
		return nil
	}
	if b[i] != '\r' {
		return h.bad("bad byte in a header value")
	}
	for i > last.value && (b[i-1] == ' ' || b[i-1] == '\t') {
		i--
	}
	last.valueEnd = i
	h.pos++
	h.state = inValueLF
	return nil
}

// endField reads the header fields that define the length of the message or the use of the
// connection.
func (h *head) endField(b []byte) *fault {
	last := h.fields[len(h.fields)-1]
	name, value := b[last.name:last.nameEnd], b[last.value:last.valueEnd]
	switch len(name) {
	case len("host"):
		if equalFold(name, "host") {
			return h.host(value)
		}
	case len("expect"):
		if equalFold(name, "expect") {
			eachOption(value, func(option []byte) {
				h.waits = h.waits || equalFold(option, "100-continue")
				h.demands = h.demands || !equalFold(option, "100-continue")
			})
		}
	case len("content-length"):
		if equalFold(name, "content-length") {
			return h.contentLength(value)
		}
	case len("transfer-encoding"):
		if equalFold(name, "transfer-encoding") {
			if h.chunked || !equalFold(value, "chunked") {
				return h.bad("the only supported Transfer-Encoding is chunked, given once")
			}
			h.chunked = true
		}
	case len("connection"):
		if equalFold(name, "connection") {
			h.connection(value)
		}
	}
	if h.chunked && h.length != lengthAbsent {
		return h.bad("Transfer-Encoding and Content-Length in one request")
	}
	return nil
}

// host refuses a request whose host is ambiguous (RFC 9112 §3.2). As in CCF, a request may
// have no Host header.
func (h *head) host(value []byte) *fault {
	if h.hosted {
		return h.bad("more than one Host")
	}
	if !isHost(value) {
		return h.bad("Host is not a name or address with an optional port")
	}
	h.hosted = true
	return nil
}

func isHost[T []byte | string](value T) bool {
	for i := range len(value) {
		if class[value[i]]&isAuthority == 0 {
			return false
		}
	}
	return true
}

func (h *head) contentLength(value []byte) *fault {
	if h.length != lengthAbsent {
		return h.bad("more than one Content-Length")
	}
	if len(value) == 0 {
		return h.bad("empty Content-Length")
	}
	if h.chunked {
		return h.bad("Transfer-Encoding and Content-Length in one request")
	}
	var n int64
	for _, c := range value {
		if !isDigit(c) {
			return h.bad("Content-Length is not a number")
		}
		if n > (math.MaxInt64-9)/10 {
			return h.bad("Content-Length is too large a number")
		}
		n = n*10 + int64(c-'0')
	}
	h.length = n
	return nil
}

// connection reads the options of the Connection header (RFC 9110 §7.6.1). Only two of them
// are used.
func (h *head) connection(value []byte) {
	eachOption(value, func(option []byte) {
		h.close = h.close || equalFold(option, "close")
		h.keepAlive = h.keepAlive || equalFold(option, "keep-alive")
	})
}

// eachOption calls take for each element of a list (RFC 9110 §5.6.1). It skips empty
// elements.
func eachOption(value []byte, take func(option []byte)) {
	for len(value) > 0 {
		end := 0
		for end < len(value) && value[end] != ',' {
			end++
		}
		option := value[:end]
		value = value[min(end+1, len(value)):]
		for len(option) > 0 && (option[0] == ' ' || option[0] == '\t') {
			option = option[1:]
		}
		for len(option) > 0 && (option[len(option)-1] == ' ' || option[len(option)-1] == '\t') {
			option = option[:len(option)-1]
		}
		if len(option) > 0 {
			take(option)
		}
	}
}

// complete checks a complete head.
func (h *head) complete() *fault {
	if h.chunked && h.major == '1' && h.minor == '0' {
		return h.bad("Transfer-Encoding in an HTTP/1.0 request")
	}
	if h.major == '1' && h.minor == '0' {
		h.waits, h.demands = false, false // HTTP/1.0 has no expectations (RFC 9110 §10.1.1)
	}
	if h.demands {
		return &fault{unmet, "The only supported expectation is 100-continue", h.pos}
	}
	return nil
}

// closes reports whether the client expects the connection to close after the response (RFC
// 9112 §9.3).
func (h *head) closes() bool {
	return h.close || h.major == '1' && h.minor == '0' && !h.keepAlive
}

// equalFold reports whether b equals an ASCII text in lower case, ignoring the case of b.
func equalFold(b []byte, lower string) bool {
	if len(b) != len(lower) {
		return false
	}
	for i, c := range b {
		if toLower(c) != lower[i] {
			return false
		}
	}
	return true
}

func toLower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c | 0x20
	}
	return c
}
