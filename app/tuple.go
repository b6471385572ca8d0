package app

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"unicode/utf8"

	"synod/internal/base/tuple"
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

// exactMax is the integer up to which a float64 holds all.
const exactMax = 1 << 53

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
		return tuple.AppendBytes(key, v.Bytes()), nil
	case v.Kind() == reflect.String:
		if !utf8.ValidString(v.String()) {
			return nil, errNotText
		}
		return tuple.AppendText(key, []byte(v.String())), nil
	case v.CanInt():
		if v.Int() < -exactMax || v.Int() > exactMax {
			return nil, errInexact
		}
		return tuple.AppendNumber(key, float64(v.Int())), nil
	case v.CanUint():
		if v.Uint() > exactMax {
			return nil, errInexact
		}
		return tuple.AppendNumber(key, float64(v.Uint())), nil
	case v.CanFloat():
		if math.IsNaN(v.Float()) {
			return nil, errors.New("the number is NaN, which does not sort")
		}
		return tuple.AppendNumber(key, v.Float()), nil
	case v.Kind() == reflect.Bool:
		return tuple.AppendBool(key, v.Bool()), nil
	default:
		return nil, fmt.Errorf("its type is %T; use a string, a number, a bool or a []byte", part)
	}
}

func decodeTuple(key []byte) (Tuple, error) {
	parts, rest := tuple.Cut(key)
	if len(rest) > 0 {
		return nil, errNotTuple
	}
	return parts, nil
}
