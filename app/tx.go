package app

import (
	"errors"
	"fmt"

	"synod"
)

// Tx is one transaction's view of the key-value store: a snapshot plus its own writes. Maps
// whose names start with "public:" are readable in the ledger; all others are encrypted. Keys
// and values are opaque bytes. Callers must not change slices that they passed in or received.
//
// A Tx belongs to one goroutine.
type Tx interface {
	// Get returns the value and whether the key is present.
	Get(mapName string, key []byte) ([]byte, bool)
	// Has reports whether the key is present.
	Has(mapName string, key []byte) bool
	// Put sets the value.
	Put(mapName string, key, value []byte)
	// Delete removes the key; it counts as a write even if the key is absent.
	Delete(mapName string, key []byte)
	// Clear deletes every key of the map that the transaction can see.
	Clear(mapName string)
	// ForEach visits the map in ascending byte order of keys until visit returns false. It
	// includes the transaction's own writes, but not writes made during the visit.
	ForEach(mapName string, visit func(key, value []byte) bool)
	// Range is ForEach over from <= key < to; a nil bound is open.
	Range(mapName string, from, to []byte, visit func(key, value []byte) bool)
	// Len returns the number of keys, the transaction's own writes included.
	Len(mapName string) int
	// VersionOfPreviousWrite returns the sequence number that wrote the key last, as of the
	// snapshot. The transaction's own writes do not count.
	VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool)
	// ReadVersion returns the last transaction that the snapshot includes.
	ReadVersion() synod.TxID
}

// RangeReverse is r.Range in descending order: it begins with the last key below to.
//
// It works with all transactions and states of a node. A Reader of your own needs a method
// RangeReverse with the parameters of Range. Otherwise the error wraps errors.ErrUnsupported.
func RangeReverse(r Reader, mapName string, from, to []byte, visit func(key, value []byte) bool) error {
	switch r := r.(type) {
	case *State:
		return RangeReverse(r.Reader, mapName, from, to, visit)
	case reverseReader:
		r.RangeReverse(mapName, from, to, visit)
		return nil
	default:
		return fmt.Errorf("%w: %T needs a method RangeReverse to read in reverse", errors.ErrUnsupported, r)
	}
}

// Reader and Tx cannot get this method: programs have their own implementations of them.
type reverseReader interface {
	RangeReverse(mapName string, from, to []byte, visit func(key, value []byte) bool)
}
