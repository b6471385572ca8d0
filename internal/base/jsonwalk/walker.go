package jsonwalk

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// Walker is a position in a JSON text. At each value, the caller either takes all of it with Value,
// or goes into it:
//
//	w.Enter()
//	for w.More() {
//		key := w.Key() // only in an object
//		value := w.Value()
//	}
//
// A walk takes linear time at any depth. Results can point into the text.
type Walker struct {
	text []byte
	at   int
}

// New returns a Walker at the start of valid JSON. With other text, a walk still ends and does not
// panic, but its results mean nothing.
func New(text []byte) *Walker { return &Walker{text: text} }

// Offset returns the number of bytes that have been read.
func (w *Walker) Offset() int { return w.at }

// Peek returns the first byte of the next token, which tells its type, or 0 at the end of the text.
func (w *Walker) Peek() byte {
	for ; w.at < len(w.text); w.at++ {
		if c := w.text[w.at]; !isSeparator(c) {
			return c
		}
	}
	return 0
}

// Enter reads the opening bracket of an object or an array.
func (w *Walker) Enter() { w.skipToken() }

// More reports whether the object or array has another element. If not, it reads the closing bracket.
func (w *Walker) More() bool {
	if c := w.Peek(); c != 0 && !isClosing(c) {
		return true
	}
	w.skipToken()
	return false
}

// Key reads the next key of an object, and returns it unquoted.
func (w *Walker) Key() []byte { return Unquote(w.Value()) }

// Value reads the next value with all that it contains, and returns its text.
func (w *Walker) Value() []byte {
	w.Peek()
	start := w.at
	w.skipValue()
	return w.text[start:w.at:w.at]
}

// Depth returns how deeply valid JSON is nested: 0 for a number, 1 for [1], 2 for [{}].
func Depth(text []byte) int { return New(text).skipValue() }

// Unquote returns the content of a JSON string as encoding/json reads it, so that two spellings of
// one key are equal.
func Unquote(quoted []byte) []byte {
	if len(quoted) >= 2 && bytes.IndexByte(quoted, '\\') < 0 && utf8.Valid(quoted) {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // the caller has checked the syntax
	return []byte(text)
}

func (w *Walker) skipValue() (deepest int) {
	depth := 0
	for {
		first := w.skipToken()
		switch first {
		case '{', '[':
			depth++
			deepest = max(deepest, depth)
		case '}', ']':
			depth--
		}
		if depth <= 0 || first == 0 {
			return deepest
		}
	}
}

// skipToken reads a bracket, a string, a number or a word, and returns its first byte.
func (w *Walker) skipToken() byte {
	first := w.Peek()
	text, end := w.text, w.at+1
	switch first {
	case '{', '[', '}', ']':
	case '"':
		for end < len(text) && text[end] != '"' {
			if text[end] == '\\' {
				end++ // the next byte may be a quote
			}
			end++
		}
		end++
	default:
		for end < len(text) && !isSeparator(text[end]) && !isClosing(text[end]) {
			end++
		}
	}
	w.at = min(end, len(text))
	return first
}

// isSeparator counts commas and colons as space: in valid JSON, they say nothing that the order does not.
func isSeparator(c byte) bool {
	return c == ',' || c == ':' || c == ' ' || c == '\t' || c == '\r' || c == '\n'
}

func isClosing(c byte) bool { return c == '}' || c == ']' }
