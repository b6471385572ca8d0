package segment

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash"

	"synod"
)

const (
	// FanIn is the number of children of a parent.
	FanIn = 1 << childBits
	// childBits is the size of a child's number in a mark.
	childBits = 4
	// blockSize is the size after which a block ends, in bytes. A search reads a whole block.
	blockSize = 32 << 10

	// These are encoded sizes, in bytes.
	pointerSize = 8 + sha256.Size
	refSize     = 8 + 8 + 1 + pointerSize
	placeSize   = 4 + pointerSize
)

// ErrMalformed is the error for bytes that no node of this release writes.
var ErrMalformed = errors.New("a segment of the index is malformed")

// Pointer names the transaction that has a block or a head.
type Pointer struct {
	SeqNo  synod.SeqNo
	Digest [sha256.Size]byte
}

func (p Pointer) append(b []byte) []byte {
	return append(binary.BigEndian.AppendUint64(b, uint64(p.SeqNo)), p.Digest[:]...)
}

func decodePointer(b []byte) Pointer {
	return Pointer{synod.SeqNo(binary.BigEndian.Uint64(b)), [sha256.Size]byte(b[8:pointerSize])}
}

// Ref names a segment.
type Ref struct {
	Range
	Level uint8   // 0 for a leaf
	Head  Pointer // zero if no transaction in the range has a term
}

// HasTerms reports whether the segment has anything to read.
func (r Ref) HasTerms() bool { return r.Head.SeqNo != 0 }

// Append appends the encoding of r.
func (r Ref) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(r.From))
	b = binary.BigEndian.AppendUint64(b, uint64(r.To))
	return r.Head.append(append(b, r.Level))
}

// DecodeRef reads what Append has written.
func DecodeRef(b []byte) (Ref, error) {
	if len(b) != refSize {
		return Ref{}, ErrMalformed
	}
	r := Ref{
		Range: Range{synod.SeqNo(binary.BigEndian.Uint64(b)), synod.SeqNo(binary.BigEndian.Uint64(b[8:]))},
		Level: b[16],
		Head:  decodePointer(b[17:]),
	}
	if r.From == 0 || r.Empty() {
		return Ref{}, ErrMalformed
	}
	return r, nil
}

// Adjacent reports whether segments have one level, and follow each other without a gap.
func Adjacent(refs []Ref) bool {
	for i := 1; i < len(refs); i++ {
		if refs[i].Level != refs[0].Level || refs[i].From-1 != refs[i-1].To {
			return false
		}
	}
	return true
}

// place is the row of a head for one block.
type place struct {
	first fingerprint // of its first term
	block Pointer
}

func (p place) append(b []byte) []byte {
	return p.block.append(binary.BigEndian.AppendUint32(b, uint32(p.first)))
}

func decodePlace(b []byte) place {
	return place{fingerprint(binary.BigEndian.Uint32(b)), decodePointer(b[4:])}
}

// fingerprint stands for a term in a parent. If two terms have the same, a search only reads a child in vain.
type fingerprint uint32

// mark says that a child has a term with a fingerprint. Marks sort by the fingerprint.
type mark uint64

func markOf(f fingerprint, child int) mark { return mark(f)<<childBits | mark(child) } //nolint:gosec // below FanIn

func (m mark) fingerprint() fingerprint { return fingerprint(m >> childBits) } //nolint:gosec // markOf has shifted it

func (m mark) child() int { return int(m % FanIn) } //nolint:gosec // below FanIn

// Salt is the key of an index's labels. It is as private as the index.
type Salt [32]byte

// hasher computes labels. It belongs to one goroutine.
type hasher struct {
	mac hash.Hash
	sum [sha256.Size]byte
}

func newHasher(salt Salt) *hasher { return &hasher{mac: hmac.New(sha256.New, salt[:])} }

// label returns what a leaf has in the place of a term.
func (h *hasher) label(term []byte) (l label) {
	h.mac.Reset()
	_, _ = h.mac.Write(term) // never fails
	copy(l[:LabelClear], term)
	copy(l[LabelClear:], h.mac.Sum(h.sum[:0]))
	return l
}

// LabelClear is the number of a term's first bytes that its label shows. They say to which index it belongs.
const LabelClear = 2

// label stands for a term in a leaf. A leaf is written after its transactions, and so outlives them when the horizon
// passes. It must not show the key of a deleted row.
type label [16]byte

func (l label) fingerprint() fingerprint { return fingerprint(binary.BigEndian.Uint32(l[LabelClear:])) }

// appendField appends bytes with their length.
func appendField(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

func cutField(b []byte) (field, rest []byte, ok bool) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b[n:])) {
		return nil, nil, false
	}
	return b[n:][:size], b[n:][size:], true
}

// eachLabel visits the labels in a block of a leaf, with their encoded transactions.
func eachLabel(block []byte, visit func(l label, steps []byte)) error {
	for len(block) > 0 {
		var l label
		n := copy(l[:], block)
		steps, rest, ok := cutField(block[n:])
		if !ok {
			return ErrMalformed
		}
		visit(l, steps)
		block = rest
	}
	return nil
}

// eachMark visits the marks in a block of a parent.
func eachMark(block []byte, visit func(mark)) error {
	var m mark
	for len(block) > 0 {
		step, n := binary.Uvarint(block)
		if n <= 0 {
			return ErrMalformed
		}
		m += mark(step)
		visit(m)
		block = block[n:]
	}
	return nil
}
