package merkle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
)

// ErrMalformed is wrapped by every error of Deserialise.
var ErrMalformed = errors.New("merkle: malformed tree")

const (
	headerSize = 16
	hashSize   = len(Hash{})
)

// Serialise returns the tree over 0..to with the leaves from..to, in the format of the
// table public:ccf.internal.tree (CCF: merklecpp.h, TreeT::serialise):
//
//	u64 number of leaves, u64 from   both big-endian
//	the leaves
//	for each set bit of from, lowest first, the root of that many leaves that
//	end where the one before begins
//
// The error is ErrRange unless MinIndex <= from <= to <= MaxIndex.
func (t *Tree) Serialise(from, to uint64) ([]byte, error) {
	if err := t.check(from); err != nil {
		return nil, err
	}
	if err := t.check(to); err != nil {
		return nil, err
	}
	if from > to {
		return nil, fmt.Errorf("%w: serialise %d..%d", ErrRange, from, to)
	}
	count := to - from + 1
	out := make([]byte, 0, headerSize+hashSize*(int(count)+bits.OnesCount64(from))) //nolint:gosec // the leaves are in memory
	out = binary.BigEndian.AppendUint64(out, count)
	out = binary.BigEndian.AppendUint64(out, from)
	for i := from; i <= to; i++ {
		out = append(out, t.levels[0].at(i)[:]...)
	}
	for k := 0; from>>k != 0; k++ {
		if from>>k&1 == 1 {
			out = append(out, t.levels[k].at(from>>k - 1)[:]...)
		}
	}
	return out, nil
}

// Deserialise reads a tree that Serialise has written. The input must be exactly one tree
// with at least one leaf. Every error wraps ErrMalformed.
func Deserialise(b []byte) (*Tree, error) {
	if len(b) < headerSize {
		return nil, fmt.Errorf("%w: %d bytes are too short for its header", ErrMalformed, len(b))
	}
	count, from := binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])
	b = b[headerSize:]
	held := uint64(len(b) / hashSize)
	extras := uint64(bits.OnesCount64(from)) //nolint:gosec // a size is not negative
	switch {
	case len(b)%hashSize != 0:
		return nil, fmt.Errorf("%w: %d bytes of hashes", ErrMalformed, len(b))
	case count == 0:
		return nil, fmt.Errorf("%w: no leaf", ErrMalformed)
	case held < extras || held-extras != count:
		return nil, fmt.Errorf("%w: %d hashes where %d leaves and %d subtrees are announced", ErrMalformed, held, count, extras)
	case from >= 1<<63:
		return nil, fmt.Errorf("%w: %d leaves from index %d", ErrMalformed, count, from)
	}
	end := count * uint64(hashSize)
	return build(from, b[:end], b[end:]), nil
}

// build returns the tree with these leaves from an index on. extra begins with a hash for each
// set bit of from, as in Serialise.
func build(from uint64, leaves, extra []byte) *Tree {
	count := len(leaves) / hashSize
	t := &Tree{count: from, min: from, levels: make([]level, bits.Len64(from+uint64(count)))}
	room := make([]Hash, 2*count+2*len(t.levels)) // one allocation for all levels
	for k := range t.levels {
		size := count>>k + 2
		l := level{first: from >> k &^ 1, hashes: room[:0:size]}
		if room = room[size:]; from>>k&1 == 1 {
			l.hashes = append(l.hashes, Hash(extra[:hashSize]))
			extra = extra[hashSize:]
		}
		t.levels[k] = l
	}
	for ; len(leaves) > 0; leaves = leaves[hashSize:] {
		t.Append(Hash(leaves[:hashSize]))
	}
	return t
}
