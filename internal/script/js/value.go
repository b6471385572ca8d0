package js

import (
	"math"
	"unsafe"
)

// value is a JSValue: NaN-boxed, its tag in the upper half.
type value = int64

func tagOf(v value) int32 { return int32(v >> 32) } //nolint:gosec // the upper half fits

func isObject(v value) bool { return tagOf(v) == tagObject }

func isString(v value) bool { t := tagOf(v); return t == tagString || t == tagRope }

func isException(v value) bool { return tagOf(v) == int32(valExc>>32) }

func boolValue(b bool) value {
	if b {
		return valTrue
	}
	return valFalse
}

func signbit(f float64) bool { return math.Signbit(f) }

// floatValue boxes a double; all NaNs are one.
func floatValue(f float64) value {
	if f != f {
		return valNaN
	}
	return value(math.Float64bits(f) - floatAddend) //nolint:gosec // the same bits, as the engine reads them
}

// numberOf unboxes a number; ok is false for anything else.
func numberOf(v value) (f float64, ok bool) {
	switch t := tagOf(v); {
	case t == tagInt:
		return float64(int32(v)), true //nolint:gosec // the same bits, as the engine reads them
	case t < tagFirst || t > tagLast:
		return math.Float64frombits(uint64(v) + floatAddend), true //nolint:gosec // the same bits, as the engine reads them
	default:
		return 0, false
	}
}

// bytesAsString views b as a string; the caller does not change b while the
// string is in use.
func bytesAsString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) } //nolint:gosec // the bytes do not change while the string is used

// floatValueBits boxes the bits of a double.
func floatValueBits(bits uint64) value { return floatValue(math.Float64frombits(bits)) }
