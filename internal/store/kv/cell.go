package kv

import (
	"bytes"
	"unsafe"
)

// A pair is a key with a value, in one allocation: the bytes of the key, then those of the value.
// A slice and a length would take twice the memory, for every key of the store.
type pair struct {
	data       *byte
	size, klen uint32
}

// newPair copies key and value. Together they have less than 4 GiB, like a ledger entry.
func newPair(key, value []byte) pair {
	data := make([]byte, len(key)+len(value))
	copy(data[copy(data, key):], value)
	return pair{unsafe.SliceData(data), uint32(len(data)), uint32(len(key))} //nolint:gosec // size is the length of data
}

func (p *pair) key() []byte   { return unsafe.Slice(p.data, p.klen) }          //nolint:gosec // size is the length of data
func (p *pair) value() []byte { return unsafe.Slice(p.data, p.size)[p.klen:] } //nolint:gosec // size is the length of data

// A version is one value of one key.
type version struct {
	pair
	stamp uint64 // time of the write, as a stamp of the store
	seqno uint64 // transaction that wrote it; 0 for a deletion by a rollback
	older uint32 // previous version, in the table's pool; 0 if none
	tomb  bool   // the key is deleted in this version
	held  bool   // a pin that sees this version lists the cell
}

// A cell is a key with its newest version.
type cell struct {
	version
	next uint32 // next cell with the same hash; 0 if none
	mark uint32 // last compaction that trimmed the cell
}

// newVersion copies key and value.
func newVersion(key, value []byte, tomb bool, stamp, seqno uint64) version {
	return version{pair: newPair(key, value), stamp: stamp, seqno: seqno, tomb: tomb}
}

func (c *cell) used() bool { return c.data != nil }

func (c *cell) is(key []byte) bool { return bytes.Equal(c.key(), key) }

// A slab holds values of one type and numbers them from 1. Numbers instead of pointers
// reduce the garbage collector's work to one pointer per key. The next alloc may move a
// value that at has returned.
type slab[T any] struct {
	// Each chunk has slabChunk values. A single chunk is only as long as needed and grows
	// by doubling, because most maps are small.
	chunks [][]T
	free   []uint32
	used   uint32 // numbers used at least once
}

// slabChunk leaves room for the allocator's header, so that a chunk fills one of its size classes.
const slabChunk = 255

func (s *slab[T]) at(id uint32) *T {
	id--
	return &s.chunks[id/slabChunk][id%slabChunk]
}

// alloc returns a new number. Its value is zero.
func (s *slab[T]) alloc() uint32 {
	if n := len(s.free); n > 0 {
		id := s.free[n-1]
		s.free = s.free[:n-1]
		return id
	}
	switch {
	case s.used == 0:
		s.chunks = [][]T{make([]T, 1)}
	case s.used < slabChunk:
		var zero T
		s.chunks[0] = append(s.chunks[0], zero)
	case s.used%slabChunk == 0:
		s.chunks = append(s.chunks, make([]T, slabChunk))
	}
	s.used++
	return s.used
}

func (s *slab[T]) release(id uint32) {
	var zero T
	*s.at(id) = zero
	s.free = append(s.free, id)
}
