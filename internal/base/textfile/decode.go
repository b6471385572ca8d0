package textfile

import (
	"bytes"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// mark is the byte-order mark, as UTF-8.
const mark = "\uFEFF"

// EncodingError is the error for a text in an encoding that is not supported.
type EncodingError struct {
	Line, Column int // counted from 1; the column counts characters
	Offset       int // position in the file, in bytes from 0
	Found        string
	Advice       string
}

// Error returns the position, the fault and advice.
func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d, column %d (byte %d): %s: %s", e.Line, e.Column, e.Offset, e.Found, e.Advice)
}

const (
	saveAgain = "save the file as UTF-8"
	notText   = "the file is binary, or UTF-16 without a byte-order mark: provide text saved as UTF-8"
)

// Decode returns a text as UTF-8 without a byte-order mark. The text can be UTF-8, or
// UTF-16 with a byte-order mark, as PowerShell's > writes it. Otherwise the error is an
// *EncodingError. Line ends stay unchanged. The result may share memory with b.
func Decode(b []byte) ([]byte, error) {
	if bytes.HasPrefix(b, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(b, []byte("\x00\x00\xfe\xff")) {
		return nil, &EncodingError{Line: 1, Column: 1, Found: "the text is UTF-32", Advice: saveAgain}
	}
	text := b
	order := UTF16Order(b)
	if order != nil {
		var rest []byte
		text, rest = AppendUTF16(nil, b[2:], order)
		if len(rest) > 0 {
			text = append(text, HalfCharacter)
		}
	}
	if i := firstWrong(text); i >= 0 {
		return nil, encodingError(text, i, order != nil)
	}
	for bytes.HasPrefix(text, []byte(mark)) { // two, when a tool put one before what had one
		text = text[len(mark):]
	}
	return text, nil
}

// firstWrong is the offset of the first byte that no text in UTF-8 has there, or -1.
func firstWrong(text []byte) int {
	end := bytes.IndexByte(text, 0)
	if utf8.Valid(text) {
		return end
	}
	for i := 0; i != end; {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
	return end
}

// encodingError describes the wrong byte at text[i]. converted says that the file is UTF-16.
func encodingError(text []byte, i int, converted bool) error {
	e := &EncodingError{Offset: i, Found: fmt.Sprintf("0x%02X is not UTF-8", text[i]), Advice: saveAgain}
	e.Line, e.Column = Position(text, i)
	if converted {
		e.Offset = 2 + 2*len(utf16.Encode(bytes.Runes(text[:i])))
		e.Found = "incomplete UTF-16 character"
	}
	if text[i] == 0 {
		e.Found = "NUL byte in the text"
		e.Advice = notText
	}
	return e
}

// Position returns the line and column of a byte in a UTF-8 text, counted from 1. The
// column counts characters, without a byte-order mark. Lines end with LF, CR LF or CR.
func Position(text []byte, offset int) (line, column int) {
	offset = min(max(offset, 0), len(text))
	// Since Go 1.27, the offset of an error in JSON can be that of a character's last byte.
	for offset > 0 && offset < len(text) && !utf8.RuneStart(text[offset]) {
		offset--
	}
	before := bytes.TrimPrefix(text[:offset], []byte(mark))
	before = bytes.ReplaceAll(before, []byte("\r\n"), []byte("\n"))
	start := bytes.LastIndexAny(before, "\r\n") + 1
	line = 1 + bytes.Count(before, []byte("\n")) + bytes.Count(before, []byte("\r"))
	return line, 1 + utf8.RuneCount(before[start:])
}
