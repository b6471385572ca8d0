package tuple

import (
	"bytes"
	"encoding/binary"
	"math"
	"unicode/utf8"
)

// The first byte of a part.
const (
	codeBytes  = 0x01
	codeText   = 0x02
	codeNumber = 0x21
	codeFalse  = 0x26
	codeTrue   = 0x27
)

// Escape follows a zero byte that does not end its part. No part begins with it.
const Escape = 0xff

const signBit = 1 << 63

// AppendBytes appends a part that is any bytes.
func AppendBytes(key, content []byte) []byte { return appendEscaped(key, codeBytes, content) }

// AppendText appends a text, which must be UTF-8.
func AppendText(key, text []byte) []byte { return appendEscaped(key, codeText, text) }

func appendEscaped(key []byte, code byte, content []byte) []byte {
	key = append(key, code)
	for _, b := range content {
		key = append(key, b)
		if b == 0 {
			key = append(key, Escape)
		}
	}
	return append(key, 0)
}

// AppendNumber appends a number, which must not be NaN. It inverts a negative number and sets the sign of all
// others, so that the bytes sort. This also makes -0 the same key as 0.
func AppendNumber(key []byte, n float64) []byte {
	bits := math.Float64bits(n) | signBit
	if n < 0 {
		bits = ^bits
	}
	return binary.BigEndian.AppendUint64(append(key, codeNumber), bits)
}

// AppendBool appends false or true.
func AppendBool(key []byte, b bool) []byte {
	if b {
		return append(key, codeTrue)
	}
	return append(key, codeFalse)
}

// Cut returns the parts at the beginning of a key, and what follows them.
func Cut(key []byte) (parts []any, rest []byte) {
	parts = []any{}
	for {
		part, after, ok := CutPart(key)
		if !ok {
			return parts, key
		}
		parts, key = append(parts, part), after
	}
}

// CutPart returns the first part of a key: a []byte, a string, a float64 or a bool. It accepts only what this
// package writes, so that a decoded key finds its row again.
func CutPart(key []byte) (part any, rest []byte, ok bool) {
	if len(key) == 0 {
		return nil, nil, false
	}
	switch code, b := key[0], key[1:]; code {
	case codeBytes:
		return cutEscaped(b)
	case codeText:
		text, rest, ok := cutEscaped(b)
		return string(text), rest, ok && utf8.Valid(text)
	case codeNumber:
		return cutNumber(b)
	case codeFalse, codeTrue:
		return code == codeTrue, b, true
	default:
		return nil, nil, false
	}
}

func cutEscaped(b []byte) (content, rest []byte, ok bool) {
	content = []byte{}
	for {
		before, after, found := bytes.Cut(b, []byte{0})
		content = append(content, before...)
		if len(after) == 0 || after[0] != Escape {
			return content, after, found
		}
		content, b = append(content, 0), after[1:]
	}
}

func cutNumber(b []byte) (n float64, rest []byte, ok bool) {
	if len(b) < 8 {
		return 0, nil, false
	}
	// The comparisons are false for NaN and for -0.
	bits := binary.BigEndian.Uint64(b)
	if bits&signBit == 0 {
		n = math.Float64frombits(^bits)
		return n, b[8:], n < 0
	}
	n = math.Float64frombits(bits &^ signBit)
	return n, b[8:], n >= 0
}
