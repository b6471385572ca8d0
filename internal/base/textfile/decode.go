package textfile

import (
	"bytes"
	"encoding/binary"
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
	text, at := b, func(offset int) int { return offset }
	switch {
	case bytes.HasPrefix(b, []byte{0xFF, 0xFE, 0, 0}), bytes.HasPrefix(b, []byte{0, 0, 0xFE, 0xFF}):
		return nil, &EncodingError{Line: 1, Column: 1, Found: "the text is UTF-32", Advice: saveAgain}
	case bytes.HasPrefix(b, []byte{0xFF, 0xFE}), bytes.HasPrefix(b, []byte{0xFE, 0xFF}):
		var err error
		if text, err = fromUTF16(b); err != nil {
			return nil, err
		}
		at = func(offset int) int { return 2 + 2*len(utf16.Encode([]rune(string(text[:offset])))) }
	}
	if i := firstWrong(text); i >= 0 {
		if text[i] == 0 {
			return nil, encodingError(text, i, at(i), "NUL byte in the text", notText)
		}
		return nil, encodingError(text, i, at(i), fmt.Sprintf("0x%02X is not UTF-8", text[i]), saveAgain)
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

func encodingError(text []byte, i, offset int, found, advice string) error {
	line, column := Position(text, i)
	return &EncodingError{Line: line, Column: column, Offset: offset, Found: found, Advice: advice}
}

// fromUTF16 reads UTF-16 in the byte order that its mark says.
func fromUTF16(b []byte) ([]byte, error) {
	var order binary.ByteOrder = binary.BigEndian
	if b[0] == 0xFF {
		order = binary.LittleEndian
	}
	text := make([]byte, 0, len(b)/2)
	for i := 2; i < len(b); i += 2 {
		if i+1 == len(b) {
			return nil, encodingError(text, len(text), i, "incomplete UTF-16 character", "the file is truncated, or mixed with another: "+saveAgain)
		}
		r := rune(order.Uint16(b[i:]))
		if utf16.IsSurrogate(r) {
			second := rune(0)
			if i+3 < len(b) {
				second = rune(order.Uint16(b[i+2:]))
			}
			if r = utf16.DecodeRune(r, second); r == utf8.RuneError {
				return nil, encodingError(text, len(text), i, "incomplete UTF-16 surrogate pair", saveAgain)
			}
			i += 2
		}
		text = utf8.AppendRune(text, r)
	}
	return text, nil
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
