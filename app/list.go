package app

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"synod"
	"synod/internal/base/tuple"
)

// ListOptions select a page of a map. A key must satisfy all of Prefix, From and To that are not nil.
type ListOptions[K any] struct {
	Prefix  *K     // the first parts of a Tuple, or the first stored bytes of any other key
	From    *K     // lower bound, included
	To      *K     // upper bound, not included
	Reverse bool   // begin with the highest key; the bounds keep their meaning
	Limit   int    // maximum number of items, up to 10,000; 0 means 1,000
	After   string // the Cursor of the previous page with the same options; "" for the first page
}

const (
	listDefault = 1000
	listMax     = 10000
)

// A Page is the result of Map.List.
type Page[K, V any] struct {
	Items []Item[K, V] `json:"items"`
	// Cursor is "" on the last page, and only there. It is safe in a URL, and reveals the last item's key.
	Cursor string `json:"cursor,omitempty"`
}

// An Item is a key with its value.
type Item[K, V any] struct {
	Key   K `json:"key"`
	Value V `json:"value"`
}

// ErrUnsortedKeys is wrapped by the error of List or Range for a map whose stored keys are not known to sort.
var ErrUnsortedKeys = errors.New("the codec of its keys does not keep their order: use keys of the type app.Tuple, string or []byte, " +
	"or declare a codec of your own with Map.Sorted")

// Sorted returns the map for use with List, and for a Range that reads only its own keys. It declares that your own codec stores keys so that
// their bytes have the order of the keys.
func (m Map[K, V]) Sorted() Map[K, V] {
	m.sorted = true
	return m
}

// List returns one page of the map, in the order of its keys. Only the page and the keys up to the
// next item count as read.
//
// The keys' codec must be TupleCodec, StringCodec or BytesCodec, or be declared with Sorted. Limit
// and After may come from a client: for a wrong limit, or a cursor outside the prefix and bounds,
// the error is a 400 InvalidInput.
func (m Map[K, V]) List(r Reader, o ListOptions[K]) (Page[K, V], error) {
	if !m.sorts() {
		return Page[K, V]{}, fmt.Errorf("list map %s: %w", m.name, ErrUnsortedKeys)
	}
	if o.Limit < 0 || o.Limit > listMax {
		return Page[K, V]{}, synod.Errorf(400, synod.CodeInvalidInput, "The limit is %d. Use 1 to %d.", o.Limit, listMax)
	}
	b, err := m.bounds(o)
	if err != nil {
		return Page[K, V]{}, err
	}
	rows, cursor, err := b.read(r, m.name, cmp.Or(o.Limit, listDefault))
	if err != nil {
		return Page[K, V]{}, err
	}
	items := make([]Item[K, V], len(rows))
	for i, row := range rows {
		items[i].Key, items[i].Value, err = m.decode(row.Key, row.Value)
		if err != nil {
			return Page[K, V]{}, err
		}
	}
	return Page[K, V]{Items: items, Cursor: cursor}, nil
}

func (m Map[K, V]) sorts() bool {
	return m.sorted || m.keys.encodesWith(encodeTuple) || m.keys.encodesWith(encodeString) || m.keys.encodesWith(cloneBytes)
}

// encodesWith reports whether Encode is a certain top-level function. Codec has no field that says
// whether it sorts, because a new field would break programs that write Codec[T]{encode, decode}.
func (c Codec[T]) encodesWith(f any) bool {
	return reflect.ValueOf(c.Encode).Pointer() == reflect.ValueOf(f).Pointer()
}

// bounds returns the stored keys that the options select.
func (m Map[K, V]) bounds(o ListOptions[K]) (bounds, error) {
	prefix, prefixErr := m.bound(o.Prefix)
	from, fromErr := m.bound(o.From)
	to, toErr := m.bound(o.To)
	if err := cmp.Or(prefixErr, fromErr, toErr); err != nil {
		return bounds{}, err
	}
	b := bounds{from: prefix, to: endOfPrefix(prefix), reverse: o.Reverse}
	if _, tuples := any(o.Prefix).(*Tuple); tuples && prefix != nil {
		// The bytes of {"a"} also begin those of {"a\x00"}, which does not have this prefix.
		b.to = slices.Concat(prefix, []byte{tuple.Escape})
	}
	if bytes.Compare(from, b.from) > 0 {
		b.from = from
	}
	if to != nil && b.endsAbove(to) {
		b.to = to
	}
	return b.after(o.After)
}

// bound encodes a key. The result is nil only for nil.
func (m Map[K, V]) bound(key *K) ([]byte, error) {
	if key == nil {
		return nil, nil
	}
	k, err := m.key(*key)
	return append([]byte{}, k...), err
}
