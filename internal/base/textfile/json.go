package textfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ErrEmpty is the error for an empty text instead of JSON.
var ErrEmpty = errors.New("the text is empty")

// Unmarshal does the same as json.Unmarshal. Its errors also have the position of the
// fault.
func Unmarshal(text []byte, v any) error { return Locate(text, json.Unmarshal(text, v)) }

// Locate adds the line and column in the text to an error of encoding/json. Other errors
// stay unchanged.
func Locate(text []byte, err error) error {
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
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		line, column := Position(text, int(wrong.Offset))
		return fmt.Errorf("line %d, column %d: %w", line, column, err)
	}
	return err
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
