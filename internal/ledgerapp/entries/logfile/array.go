package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// array reads the elements of JSON arrays, of which joined files have several. A json.Decoder would
// hold an element of any size, and cannot go on after a bad one.
type array struct {
	*scanner
	open       bool
	afterComma bool
}

var errOpenArray = errors.New("the array is not closed")

// skipSpace returns the next other byte, without consuming it. Before an array, a byte-order mark is space.
func (a *array) skipSpace() (byte, error) {
	for {
		a.record = Record{Line: a.line}
		next, err := a.in.Peek(1)
		if err != nil {
			return 0, err
		}
		space := bytes.ContainsAny(next, " \t\r\n") || (!a.open && bytes.Contains([]byte(mark), next))
		if !space {
			return next[0], nil
		}
		a.countLines(next)
		_, _ = a.in.Discard(1) // it is in the buffer
	}
}

func (a *array) element() (Record, error) {
	first, err := a.skipSpace()
	switch {
	case errors.Is(err, io.EOF) && a.open:
		return a.unfinished(errOpenArray)
	case err != nil:
		return Record{}, err
	case !a.open && first != '[':
		return Record{}, &FormatError{fmt.Errorf("line %d: it does not begin a JSON array", a.line)}
	case !a.open:
		a.open, a.afterComma = true, false
		a.afterCR = false
		_, err = a.in.Discard(1)
		return Record{}, err
	}
	var n nesting
	ended, err := a.collect(n.end, a.countLines)
	if err != nil {
		return Record{}, err
	}
	// Without a comma after it, a number could go on.
	whole := ended || (n.depth == 0 && !n.inString && bytes.ContainsAny([]byte{first}, `{["`))
	if !whole {
		return a.unfinished(errOpenArray)
	}
	empty := first == ']' && !a.afterComma
	a.open = n.last != ']'
	a.afterComma = true
	if empty {
		return Record{}, nil
	}
	a.record.Raw = bytes.TrimRight(a.record.Raw, " \t\r\n")
	r := a.decoded()
	if r.Fault != nil {
		return r, nil //nolint:nilerr // a bad element is a record, which can be set aside
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, r.Text); err != nil {
		r.Fault = fmt.Errorf("the element is not one JSON value: %w", err)
	}
	r.Text = compact.Bytes()
	return r, nil
}

// nesting follows the brackets and strings of an element.
type nesting struct {
	depth             int
	inString, escaped bool
	last              byte // the comma or bracket after the element
}

// end returns the index of the byte after the element, or -1.
func (n *nesting) end(part []byte) int {
	for i, c := range part {
		switch {
		case n.escaped:
			n.escaped = false
		case n.inString:
			n.escaped = c == '\\'
			n.inString = c != '"'
		case c == '"':
			n.inString = true
		case n.depth == 0 && (c == ',' || c == ']'):
			n.last = c
			return i
		case c == '{' || c == '[':
			n.depth++
		case n.depth > 0 && (c == '}' || c == ']'):
			n.depth--
		}
	}
	return -1
}
