package httpd

import (
	"cmp"
	"slices"
)

// targetMax is the maximum size of a request target if the interface sets none, in bytes. A
// larger header limit raises it.
const targetMax = 64 << 10

// headMax is the maximum size of a whole head, in bytes. It limits the memory that an
// unknown client can use. Without it, the limits of the header lines would allow eight
// times as much. A header limit above half of headMax raises it.
const headMax = 1 << 20

// faultKind is the reason why a request is refused.
type faultKind uint8

const (
	malformed faultKind = iota
	headerTooLarge
	bodyTooLarge
	targetTooLong
	unmet    // an expectation that is not supported
	unwanted // the Handler refused it before its body arrived
)

// fault describes a refused request. reason is the text for people, and at the position of
// the first wrong byte.
type fault struct {
	kind   faultKind
	reason string
	at     int
}

// state is the part of a head to which the next byte belongs.
type state uint8

const (
	inStart   state = iota // before a request: empty lines are skipped
	inStartLF              // the LF of an empty line
	inMethod               //
	inTarget               // first byte of the target
	inScheme               // "https" of an absolute target
	inSlashes              // "//" after the scheme
	inRest                 // rest of the target
	inVersion              // "HTTP/1.1" and CR LF
	inLine                 // first byte of a header line, or the CR that ends the head
	inName                 //
	inSpace                // before a header value
	inValue                //
	inValueLF              // the LF of a header line
	inEndLF                // the LF that ends the head
)

// field has the positions of one header line in the head.
type field struct{ name, nameEnd, value, valueEnd int }

// head parses a request line and its header fields strictly (RFC 9112 §3 and §5). It reads
// each byte once; the bytes can arrive in any number of parts. It stores positions in the
// bytes that parse gets, so these must always begin with the same byte.
type head struct {
	sizeMax   int // maximum size of a name or a value
	countMax  int
	maxTarget int // the interface's maximum size of the target, or 0
	totalMax  int // maximum size of the whole head

	state     state
	pos       int // position of the next byte
	begin     int // position of the request line
	mark      int // start of the current element
	method    int // index in methods
	target    int
	targetEnd int
	major     byte
	minor     byte
	fields    []field
	framing
}

func (h *head) reset() {
	*h = head{sizeMax: h.sizeMax, countMax: h.countMax, maxTarget: h.maxTarget, totalMax: h.totalMax, fields: h.fields[:0]}
	h.length = lengthAbsent
}

// parse continues where it stopped. b has all bytes of this request so far. When done is
// true, the head is b[:h.pos].
func (h *head) parse(b []byte) (done bool, f *fault) {
	for {
		done, f = h.scan(b[:min(len(b), h.begin+h.totalMax)])
		switch {
		case done || f != nil:
			return done, f
		case h.pos-h.begin >= h.totalMax:
			return false, &fault{headerTooLarge, headTooLargeReason, h.pos}
		case h.pos == len(b):
			return false, nil
		}
	}
}

// headTooLargeReason is the error text for a head over the limit.
const headTooLargeReason = "Header is too large"

// targetTooLongReason is the error text for a target over the limit.
const targetTooLongReason = "Request target is too long"

// scan does the work of parse, without the limit for the whole head.
func (h *head) scan(b []byte) (done bool, f *fault) {
	for h.pos < len(b) {
		switch h.state {
		case inLine, inName, inSpace, inValue, inValueLF:
			f = h.parseField(b)
		case inEndLF:
			if b[h.pos] != '\n' {
				return false, h.bad("expected LF after the head's last CR")
			}
			if f := h.complete(); f != nil {
				return false, f
			}
			h.pos++
			return true, nil
		default:
			f = h.parseLine(b)
		}
		if f != nil {
			return false, f
		}
	}
	return false, nil
}

func (h *head) bad(reason string) *fault { return &fault{malformed, reason, h.pos} }

// parseLine parses bytes of the request line.
func (h *head) parseLine(b []byte) *fault {
	c := b[h.pos]
	switch h.state {
	case inStart:
		h.begin = h.pos
		if c == '\r' {
			h.state = inStartLF
			break
		}
		h.mark, h.method, h.state = h.pos, 0, inMethod
		return nil
	case inStartLF:
		if c != '\n' {
			return h.bad("expected LF after CR")
		}
		h.state = inStart
	case inMethod:
		if c == ' ' && len(methods[h.method]) == h.pos-h.mark {
			h.state = inTarget
			break
		}
		if !h.nextMethod(h.pos-h.mark, c) {
			return h.bad("unknown method")
		}
	case inTarget:
		h.target = h.pos
		switch {
		case c == '/' || c == '*' || methods[h.method] == "CONNECT" && class[c]&isTarget != 0:
			h.state = inRest
		case isLetter(c):
			h.state = inScheme
		default:
			return h.bad("bad first byte of the target")
		}
	case inScheme:
		if c == ':' {
			h.mark, h.state = h.pos, inSlashes
		} else if !isLetter(c) {
			return h.bad("bad byte in the target's scheme")
		} else if h.pos-h.target >= schemeMax {
			return h.bad("the target's scheme is too long")
		}
	case inSlashes:
		if c != '/' {
			return h.bad("expected // after the target's scheme")
		}
		if h.pos-h.mark == 2 {
			h.state = inRest
		}
	case inRest:
		return h.parseTarget(b)
	case inVersion:
		return h.parseVersion(c)
	}
	h.pos++
	return nil
}

// schemeMax is the maximum length of a target's scheme, in bytes.
const schemeMax = 16

// nextMethod moves method to the first of the sorted methods that matches the bytes so far.
// c is byte i of the method. It returns false if there is none.
func (h *head) nextMethod(i int, c byte) bool {
	read := methods[h.method][:min(i, len(methods[h.method]))]
	for ; h.method < len(methods); h.method++ {
		m := methods[h.method]
		if len(m) < i || m[:i] != read {
			break
		}
		if len(m) > i && m[i] == c {
			return true
		}
	}
	h.method = 0
	return false
}

// parseTarget parses the rest of the target and the space after it.
func (h *head) parseTarget(b []byte) *fault {
	i := h.pos
	for i < len(b) && class[b[i]]&isTarget != 0 {
		i++
	}
	if most := cmp.Or(h.maxTarget, max(targetMax, h.sizeMax)); i-h.target > most {
		return &fault{targetTooLong, targetTooLongReason, h.target + most}
	}
	h.pos = i
	if i == len(b) {
		return nil
	}
	if b[i] != ' ' {
		return h.bad("bad byte in the target")
	}
	if b[h.target] != '/' && !isHost(authority(string(b[h.target:i]))) { // a target without a path must be a valid host
		return h.bad("the target's host is not a name or address with an optional port")
	}
	h.targetEnd, h.state = i, inVersion
	h.pos++
	h.mark = h.pos
	return nil
}

// versionForm is the form of a request line's end. 0 matches a digit.
const versionForm = "HTTP/0.0\r\n"

// parseVersion parses one byte of the version. It accepts 1.0, 1.1 and, like CCF's parser,
// 2.0, which is handled like 1.1.
func (h *head) parseVersion(c byte) *fault {
	ok := false
	switch i := h.pos - h.mark; i {
	case 5:
		h.major, ok = c, c == '1' || c == '2'
	case 7:
		h.minor, ok = c, c == '0' || c == '1' && h.major == '1'
	default:
		ok = c == versionForm[i]
		if i == len(versionForm)-1 {
			h.state = inLine
		}
	}
	if !ok {
		return h.bad("bad HTTP version")
	}
	h.pos++
	return nil
}

// methods has the supported methods, sorted: the HTTP methods of CCF's parser except PRI
// (CCF: 3rdparty/exported/llhttp).
var methods = [...]string{
	"ACL", "BIND", "CHECKOUT", "CONNECT", "COPY", "DELETE", "GET", "HEAD", "LINK", "LOCK", "M-SEARCH", "MERGE",
	"MKACTIVITY", "MKCALENDAR", "MKCOL", "MOVE", "NOTIFY", "OPTIONS", "PATCH", "POST", "PROPFIND", "PROPPATCH",
	"PURGE", "PUT", "QUERY", "REBIND", "REPORT", "SEARCH", "SOURCE", "SUBSCRIBE", "TRACE", "UNBIND", "UNLINK",
	"UNLOCK", "UNSUBSCRIBE",
}

// Classes of bytes.
const (
	isToken     = 1 << iota // RFC 9110 §5.6.2
	isTarget                // visible, or above ASCII
	isValue                 // visible, above ASCII, space or tab (RFC 9110 §5.5)
	isAuthority             // of a host and port (RFC 3986 §3.2.2); not the comma, which may join two
)

var class = func() (t [256]uint8) {
	for c := range t {
		if c > ' ' && c != 0x7f {
			t[c] |= isTarget | isValue
		}
		if isLetter(byte(c)) || isDigit(byte(c)) || slices.Contains([]byte("!#$%&'*+-.^_`|~"), byte(c)) {
			t[c] |= isToken
		}
		if isLetter(byte(c)) || isDigit(byte(c)) || slices.Contains([]byte("!$%&'()*+-.:;=[]_~"), byte(c)) {
			t[c] |= isAuthority
		}
	}
	t[' '] |= isValue
	t['\t'] |= isValue
	return t
}()

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }
func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
