package textfile

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// ErrEmpty is the error for an empty text instead of JSON.
var ErrEmpty = errors.New("the text is empty")

// Unmarshal does the same as json.Unmarshal. Its errors also have the position of the
// fault.
func Unmarshal(text []byte, v any) error { return Locate(text, v, json.Unmarshal(text, v)) }

// Locate adds the line and column in the text to the error with which encoding/json has refused to
// decode it into v. For a wrong value, the result is a *ValueError.
func Locate(text []byte, v any, err error) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		if strings.TrimSpace(string(text)) == "" {
			return ErrEmpty
		}
		// The offset is after the byte that is wrong, except at the text's end.
		at := int(syntax.Offset)
		if at > 0 && !strings.HasPrefix(syntax.Error(), "unexpected end") {
			at--
		}
		line, column := Position(text, at)
		return fmt.Errorf("line %d, column %d: %w", line, column, &syntaxError{syntax, whole(syntax, text, at)})
	}
	if err == nil || !json.Valid(text) {
		return err
	}
	return explainValue(text, reflect.TypeOf(v), err)
}

// notAKey matches the name of an embedded Go struct, and an index. Keys in JSON begin in lower case.
var notAKey = regexp.MustCompile(`\b[A-Z]\w*\.|(^|\.)\d+\b`)

// FieldOf returns the keys that lead to a value with the wrong type, with dots between them. e.Field also names
// embedded structs, and since Go 1.27 the positions in lists.
func FieldOf(e *json.UnmarshalTypeError) string {
	return strings.TrimPrefix(notAKey.ReplaceAllString(e.Field, ""), ".")
}

// syntaxError is a fault in JSON in words that name the whole character.
type syntaxError struct {
	*json.SyntaxError
	message string
}

func (e *syntaxError) Error() string { return e.message }
func (e *syntaxError) Unwrap() error { return e.SyntaxError }

// whole is an error's message with the character that stands in the text, such as a
// typographic quotation mark, and not its first byte.
func whole(err error, text []byte, at int) string {
	if at >= len(text) || text[at] < utf8.RuneSelf {
		return err.Error()
	}
	r, _ := utf8.DecodeRune(text[at:])
	return strings.Replace(err.Error(), strconv.QuoteRune(rune(text[at])), strconv.QuoteRune(r), 1)
}

// LoneSurrogate returns the first escape for only half a character, or "". encoding/json would replace
// it silently. text must be valid JSON.
func LoneSurrogate(text []byte) string {
	unit := func(escape []byte) rune {
		var b [2]byte
		if bytes.HasPrefix(escape, []byte(`\u`)) {
			_, _ = hex.Decode(b[:], escape[2:6]) // it is valid
		}
		return rune(b[0])<<8 | rune(b[1])
	}
	for {
		at := bytes.IndexByte(text, '\\')
		if at < 0 {
			return ""
		}
		if first := unit(text[at:]); utf16.IsSurrogate(first) {
			if at += 6; utf16.DecodeRune(first, unit(text[at:])) == utf8.RuneError {
				return string(text[at-6 : at])
			}
		}
		text = text[at+2:]
	}
}
