package app

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"unicode/utf8"
)

// A Tuple is a key of several parts. Tuples sort part by part. A part is a []byte, a string of
// UTF-8, a number or a bool, and parts of different types sort in this order.
//
// As in JavaScript, each number is stored and read back as a float64. NaN and integers beyond
// ±2^53 are refused.
type Tuple []any

// TupleCodec stores tuples so that their bytes sort, in the encoding of FoundationDB's tuple
// layer. The JavaScript module synod:db writes the same bytes.
func TupleCodec() Codec[Tuple] { return Codec[Tuple]{Encode: encodeTuple, Decode: decodeTuple} }

// The first byte of a part.
const (
	tupleBytes  = 0x01
	tupleText   = 0x02
	tupleNumber = 0x21
	tupleFalse  = 0x26
	tupleTrue   = 0x27
)

const (
	tupleEscape = 0xff    // follows a zero byte that does not end its part; no part begins with it
	exactMax    = 1 << 53 // a float64 holds all integers up to here
	signBit     = 1 << 63
)

// Keys can be private, so these errors have no values.
var (
	errInexact  = errors.New("the integer is beyond ±2^53; use its big-endian bytes")
	errNotText  = errors.New("the string is not UTF-8; use a []byte")
	errNotTuple = errors.New("the bytes are not a tuple; use the codec that wrote them")
)

func encodeTuple(t Tuple) (key []byte, err error) {
	key = make([]byte, 0, 16*len(t))
	for i, part := range t {
		key, err = appendPart(key, part)
		if err != nil {
			return nil, fmt.Errorf("part %d of the tuple: %w", i, err)
		}
	}
	return key, nil
}

// appendPart goes by the kind of a part, so that types such as synod.SeqNo need no conversion.
func appendPart(key []byte, part any) ([]byte, error) {
	v := reflect.ValueOf(part)
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		return appendEscaped(key, tupleBytes, v.Bytes()), nil
	case v.Kind() == reflect.String:
		if !utf8.ValidString(v.String()) {
			return nil, errNotText
		}
		return appendEscaped(key, tupleText, []byte(v.String())), nil
	case v.CanInt():
		if v.Int() < -exactMax || v.Int() > exactMax {
			return nil, errInexact
		}
		return appendNumber(key, float64(v.Int())), nil
	case v.CanUint():
		if v.Uint() > exactMax {
			return nil, errInexact
		}
		return appendNumber(key, float64(v.Uint())), nil
	case v.CanFloat():
		if math.IsNaN(v.Float()) {
			return nil, errors.New("the number is NaN, which does not sort")
		}
		return appendNumber(key, v.Float()), nil
	case v.Kind() == reflect.Bool:
		if v.Bool() {
			return append(key, tupleTrue), nil
		}
		return append(key, tupleFalse), nil
	default:
		return nil, fmt.Errorf("its type is %T; use a string, a number, a bool or a []byte", part)
	}
}

func appendEscaped(key []byte, code byte, content []byte) []byte {
	key = append(key, code)
	for _, b := range content {
		key = append(key, b)
		if b == 0 {
			key = append(key, tupleEscape)
		}
	}
	return append(key, 0)
}

// appendNumber inverts a negative number and sets the sign of all others, so that the bytes sort.
// This also makes -0 the same key as 0.
func appendNumber(key []byte, n float64) []byte {
	bits := math.Float64bits(n) | signBit
	if n < 0 {
		bits = ^bits
	}
	return binary.BigEndian.AppendUint64(append(key, tupleNumber), bits)
}

// decodeTuple accepts only what encodeTuple writes, so that a decoded key finds its row again.
func decodeTuple(key []byte) (Tuple, error) {
	t := Tuple{}
	for len(key) > 0 {
		part, rest, ok := cutPart(key[0], key[1:])
		if !ok {
			return nil, errNotTuple
		}
		t, key = append(t, part), rest
	}
	return t, nil
}

func cutPart(code byte, b []byte) (part any, rest []byte, ok bool) {
	switch code {
	case tupleBytes:
		return cutEscaped(b)
	case tupleText:
		text, rest, ok := cutEscaped(b)
		return string(text), rest, ok && utf8.Valid(text)
	case tupleNumber:
		return cutNumber(b)
	case tupleFalse, tupleTrue:
		return code == tupleTrue, b, true
	default:
		return nil, nil, false
	}
}

func cutEscaped(b []byte) (content, rest []byte, ok bool) {
	content = []byte{}
	for {
		before, after, found := bytes.Cut(b, []byte{0})
		content = append(content, before...)
		if len(after) == 0 || after[0] != tupleEscape {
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
