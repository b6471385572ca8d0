package js

import (
	"encoding/hex"
	"math"
	"unicode/utf8"

	"synod/internal/base/tuple"
)

// rowsEncode returns the tuple of an array's elements in hexadecimal, or the index of an element that is no part.
func rowsEncode(v *vm, _ *call, a args) (value, bool) {
	if !a.want(1) {
		return valExc, false
	}
	x := valUndef
	if isObject(a.at(0)) {
		x = v.g.GetProperty(v.ctx, a.at(0), v.atoms[atomLength])
	}
	if isException(x) {
		return valExc, false
	}
	length, isList := numberOf(x)
	v.free(x)
	if !isList || math.IsNaN(length) {
		return v.throw(typeError, "Argument must be an array")
	}
	key := make([]byte, 0, 64)
	for i := range int32(max(0, min(length, math.MaxInt32))) {
		part := v.g.GetPropertyUint32(v.ctx, a.at(0), i)
		if isException(part) {
			return valExc, false
		}
		before := len(key)
		key = v.appendPart(key, part)
		v.free(part)
		if key == nil {
			return v.newNumber(float64(i)), true
		}
		v.spend(len(key) - before)
		v.hold(2 * len(key))
	}
	return owned(v.newHex(key))
}

// appendPart returns nil for a value that is no part of a tuple.
func (v *vm) appendPart(key []byte, x value) []byte {
	n, isNumber := numberOf(x)
	switch {
	case isString(x):
		text, ok := v.textBytes(x)
		if !ok {
			panic(errNoMemory)
		}
		if utf8.Valid(text) {
			return tuple.AppendText(key, text)
		}
	case isNumber && !math.IsNaN(n):
		return tuple.AppendNumber(key, n)
	case tagOf(x) == tagBool:
		return tuple.AppendBool(key, x == valTrue)
	case v.g.IsArrayBuffer(x) != 0 || v.g.TypedArrayType(x) == typedUint8:
		content, ok := v.bytesView(x)
		if ok {
			return tuple.AppendBytes(key, content)
		}
	}
	return nil
}

// rowsDecode returns the parts with which a key begins, and then the rest of the key. Bytes are an ArrayBuffer.
func rowsDecode(v *vm, _ *call, a args) (value, bool) {
	if !a.want(1) {
		return valExc, false
	}
	text, ok := v.text(a.at(0))
	if !ok {
		return valExc, false
	}
	key, err := hex.DecodeString(text)
	if err != nil {
		return v.throw(typeError, "Argument must be hexadecimal")
	}
	var items []value
	for {
		part, rest, ok := tuple.CutPart(key)
		if !ok {
			return owned(v.newArray(append(items, v.newHex(key))...))
		}
		v.spend(len(key) - len(rest))
		items, key = append(items, v.newPart(part)), rest
		v.hold(8 * len(items))
	}
}

func (v *vm) newPart(part any) value {
	switch part := part.(type) {
	case []byte:
		return v.newBuffer(part)
	case string:
		return v.newString(part)
	case float64:
		return v.newNumber(part)
	default:
		return boolValue(part == true)
	}
}
