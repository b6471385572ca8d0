package app

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Range visits the keys with from <= key < to, in ascending order.
//
// If the stored bytes have another order than the keys, as with uint64 and JSON, it reads and sorts the whole map.
// Structs and slices in JSON compare part by part. For keys in JSON that have no order, such as pointers,
// it returns ErrUnsortedKeys. A codec of your own defines the order by its bytes, unless it stores integers
// in little-endian order of a fixed width, in two's complement, as unsigned varints, or as decimal or hexadecimal digits without padding.
func (m Map[K, V]) Range(r Reader, from, to K, visit func(key K, value V) bool) error {
	lo, err := m.key(from)
	if err != nil {
		return err
	}
	hi, err := m.key(to)
	if err != nil {
		return err
	}
	if m.hasUnsortedKeys(r, lo, hi, from, to) {
		return m.rangeBySorting(r, from, to, visit)
	}
	return m.each(visit, func(raw func(k, v []byte) bool) { r.Range(m.name, lo, hi, raw) })
}

// hasUnsortedKeys reports whether the keys are stored in a common encoding whose bytes have another order.
// Only the bounds and the stored keys can tell: a codec may panic or wrap around on a key that its application never uses.
func (m Map[K, V]) hasUnsortedKeys(r Reader, lo, hi []byte, from, to K) bool {
	if m.sorts() {
		return false
	}
	isJSON := isJSONOf(lo, from) && isJSONOf(hi, to)
	encodings := unsortedEncodings(lo, hi, reflect.ValueOf(from), reflect.ValueOf(to))
	if !isJSON && len(encodings) == 0 {
		return false
	}
	// Bounds can fit by chance: 0 and math.MaxUint64 have the same bytes in both orders. So each stored key must fit too.
	r.ForEach(m.name, func(stored, _ []byte) bool {
		key, err := m.keys.Decode(stored)
		if err != nil {
			return true // it is not of this codec, and rangeBySorting reports it
		}
		isJSON = isJSON && json.Valid(stored)
		encodings = fitting(encodings, stored, reflect.ValueOf(key))
		return isJSON || len(encodings) > 0
	})
	return isJSON || len(encodings) > 0
}

func isJSONOf(stored []byte, key any) bool {
	text, err := MarshalJSON(key)
	return err == nil && bytes.Equal(stored, text)
}

// integerEncoding reports whether it stores n as these bytes.
type integerEncoding func(stored []byte, n uint64) bool

// unsortedEncodings returns the common encodings of integers that fit the bounds, and whose bytes have another order between them.
func unsortedEncodings(lo, hi []byte, from, to reflect.Value) []integerEncoding {
	if from.Kind() != to.Kind() {
		return nil
	}
	encodings := []integerEncoding{isHexNumber}
	if len(lo) > 1 || len(hi) > 1 { // between bounds of one byte, these two have the order of their bytes
		encodings = append(encodings, isLittleEndian, isUvarint)
	}
	if from.CanInt() && (from.Int() < 0) != (to.Int() < 0) {
		encodings = append(encodings, isBigEndian)
	}
	return fitting(fitting(encodings, lo, from), hi, to)
}

// fitting keeps the encodings that store key as these bytes.
func fitting(encodings []integerEncoding, stored []byte, key reflect.Value) []integerEncoding {
	if !key.CanInt() && !key.CanUint() {
		return nil
	}
	return slices.DeleteFunc(encodings, func(fits integerEncoding) bool { return !fits(stored, bitsOf(key)) })
}

func bitsOf(integer reflect.Value) uint64 {
	if integer.CanInt() {
		return uint64(integer.Int()) //nolint:gosec // two's complement, as codecs store it
	}
	return integer.Uint()
}

func isLittleEndian(stored []byte, n uint64) bool {
	return bytes.HasPrefix(binary.LittleEndian.AppendUint64(nil, n), stored)
}

func isBigEndian(stored []byte, n uint64) bool {
	return bytes.HasSuffix(binary.BigEndian.AppendUint64(nil, n), stored)
}

func isUvarint(stored []byte, n uint64) bool {
	return bytes.Equal(stored, binary.AppendUvarint(nil, n))
}

func isHexNumber(stored []byte, n uint64) bool {
	signed := strconv.FormatInt(int64(n), 16) //nolint:gosec // undoes bitsOf
	return strings.EqualFold(string(stored), strconv.FormatUint(n, 16)) || strings.EqualFold(string(stored), signed)
}

func (m Map[K, V]) rangeBySorting(r Reader, from, to K, visit func(key K, value V) bool) error {
	var order keyOrder
	var rows []Item[K, []byte]
	undecoded := MapWith(m.name, m.keys, Codec[[]byte]{Decode: func(b []byte) ([]byte, error) { return b, nil }})
	err := undecoded.ForEach(r, func(key K, value []byte) bool {
		if order.compare(from, key) <= 0 && order.compare(key, to) < 0 {
			rows = append(rows, Item[K, []byte]{key, value})
		}
		return true
	})
	if err != nil {
		return err
	}
	slices.SortStableFunc(rows, func(a, b Item[K, []byte]) int { return order.compare(a.Key, b.Key) })
	if order.unknown {
		return fmt.Errorf("range over map %s: %w", m.name, ErrUnsortedKeys)
	}
	for _, row := range rows {
		value, err := m.value(row.Value)
		if err != nil || !visit(row.Key, value) {
			return err
		}
	}
	return nil
}

// keyOrder compares keys of one type, and notes if it meets a part that has no order.
type keyOrder struct{ unknown bool }

func (o *keyOrder) compare(a, b any) int {
	if x, isTime := a.(time.Time); isTime {
		y, _ := b.(time.Time)
		return x.Compare(y)
	}
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	switch kind := x.Kind(); {
	case !x.IsValid() || !y.IsValid() || x.Type() != y.Type(): // in an interface
	case x.CanInt():
		return cmp.Compare(x.Int(), y.Int())
	case x.CanUint():
		return cmp.Compare(x.Uint(), y.Uint())
	case x.CanFloat():
		return cmp.Compare(x.Float(), y.Float())
	case kind == reflect.String || kind == reflect.Bool:
		return cmp.Compare(textOfKey(x), textOfKey(y))
	case kind == reflect.Struct:
		return o.compareParts(x.NumField(), x.Field, y.Field)
	case kind == reflect.Array || kind == reflect.Slice:
		return cmp.Or(o.compareParts(min(x.Len(), y.Len()), x.Index, y.Index), cmp.Compare(x.Len(), y.Len()))
	}
	o.unknown = true
	return 0
}

func textOfKey(v reflect.Value) string {
	if v.Kind() == reflect.Bool {
		return fmt.Sprint(v.Bool())
	}
	return v.String()
}

func (o *keyOrder) compareParts(count int, a, b func(int) reflect.Value) int {
	for i := range count {
		// The fields of a type such as big.Int need not have the order of its values.
		if !a(i).CanInterface() {
			o.unknown = true
			return 0
		}
		if c := o.compare(a(i).Interface(), b(i).Interface()); c != 0 {
			return c
		}
	}
	return 0
}
