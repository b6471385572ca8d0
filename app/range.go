package app

import (
	"bytes"
	"cmp"
	"encoding/binary"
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
// in little-endian order, in two's complement, as unsigned varints or as digits without padding.
func (m Map[K, V]) Range(r Reader, from, to K, visit func(key K, value V) bool) error {
	lo, err := m.key(from)
	if err != nil {
		return err
	}
	hi, err := m.key(to)
	if err != nil {
		return err
	}
	if !m.sorts() && (isJSONOf(lo, from) && isJSONOf(hi, to) || mixesUpIntegers(lo, hi, reflect.ValueOf(from), reflect.ValueOf(to))) {
		return m.rangeBySorting(r, from, to, visit)
	}
	return m.each(visit, func(raw func(k, v []byte) bool) { r.Range(m.name, lo, hi, raw) })
}

func isJSONOf(stored []byte, key any) bool {
	text, err := MarshalJSON(key)
	return err == nil && bytes.Equal(stored, text)
}

// mixesUpIntegers reports whether the bounds are stored in a common encoding of integers whose bytes have another
// order. Only the bounds can tell: a codec may panic or wrap around on a key that its application never uses.
func mixesUpIntegers(lo, hi []byte, from, to reflect.Value) bool {
	if !from.CanInt() && !from.CanUint() || from.Kind() != to.Kind() {
		return false
	}
	bothAre := func(is func([]byte, uint64) bool) bool { return is(lo, bitsOf(from)) && is(hi, bitsOf(to)) }
	signsDiffer := from.CanInt() && (from.Int() < 0) != (to.Int() < 0)
	return bothAre(isLittleEndian) || bothAre(isUvarint) || bothAre(isHexNumber) || signsDiffer && bothAre(isBigEndian)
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
	return strings.EqualFold(string(stored), strconv.FormatUint(n, 16))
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
