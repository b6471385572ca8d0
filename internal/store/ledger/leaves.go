package ledger

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"

	"synod"
)

const (
	// startSize is the number of bytes from which an entry's digests and the name of its first
	// map can be read.
	startSize = 256
	// SignatureMax is the maximum size of a signature transaction that FirstSignature reads, in
	// bytes. Most of it is the tree with the leaves since the last commit.
	SignatureMax = 64 << 20
)

// Leaves calls fn with the leaf of each entry of a committed chunk, in order. Its memory does
// not depend on the sizes of the file and its entries. Leaves also checks that the whole file is
// in the format and has the entries of its name. So if the leaves are genuine, each byte of the
// file is. The error is a *CorruptError, a read error, or that of fn.
//
// For a dropped entry of a pruned file, fn gets the leaf in the next signature. Leaves does not check which entries
// are dropped.
func Leaves(r io.ReaderAt, size int64, name Name, fn func(leaf [32]byte) error) error {
	if name.Pruned != 0 {
		return prunedLeaves(r, size, name, fn)
	}
	end, err := chunkEnd(r, size, name)
	if err != nil {
		return err
	}
	entries := newLeafReader(r, chunkHeader, end)
	positions := bufio.NewReader(io.NewSectionReader(r, end, size-end))
	for seqno := name.Start; seqno <= name.End; seqno++ {
		var position [positionSize]byte
		if _, err := io.ReadFull(positions, position[:]); err != nil {
			return err
		}
		leaf, err := entries.next(seqno, binary.LittleEndian.Uint32(position[:]))
		if err != nil {
			return err
		}
		if err := fn(leaf); err != nil {
			return err
		}
	}
	return entries.finish(name.End)
}

func prunedLeaves(r io.ReaderAt, size int64, name Name, fn func(leaf [32]byte) error) error {
	t, err := readPrunedTable(r, size, name)
	if err != nil {
		return err
	}
	entries := newLeafReader(r, prunedHeader, t.end)
	entries.view = t.view
	dropped := stubs{prunedTable: t, file: r}
	for seqno, row := name.Start, 0; row < len(t.numbers); seqno++ {
		var leaf [32]byte
		if seqno < t.seqno(row) {
			leaf, err = dropped.leaf(seqno, row)
		} else {
			leaf, err = entries.next(seqno, t.positions[row])
			row++
		}
		if err != nil {
			return err
		}
		if err := fn(leaf); err != nil {
			return err
		}
	}
	return entries.finish(name.End)
}

// leafReader hashes the entries of a file in order, and holds none of them.
type leafReader struct {
	entries *bufio.Reader
	at, end int64
	view    synod.View // of the previous entry
	digest  hash.Hash
}

func newLeafReader(r io.ReaderAt, at, end int64) *leafReader {
	return &leafReader{entries: bufio.NewReaderSize(io.NewSectionReader(r, at, end-at), scanBuffer), at: at, end: end, digest: sha256.New()}
}

// next returns the leaf of the next entry, which must have this seqno and position.
func (l *leafReader) next(seqno synod.SeqNo, position uint32) (leaf [32]byte, err error) {
	if int64(position) != l.at {
		return leaf, corrupt(l.at, seqno, "entry is not where the positions table says")
	}
	b, err := l.entries.Peek(int(min(startSize, l.end-l.at)))
	if err != nil {
		return leaf, err
	}
	h, err := headAt(b, l.at, l.end, seqno)
	if err != nil {
		return leaf, err
	}
	if h.id.View < l.view {
		return leaf, corrupt(l.at, seqno, "view goes back from %d to %d", l.view, h.id.View)
	}
	e := &Entry{}
	if err := e.parseStart(h, b[:min(uint64(len(b)), h.size)]); err != nil {
		return leaf, err
	}
	l.digest.Reset()
	for left := int64(h.size); left > 0; { //nolint:gosec // a size has 48 bits
		part, err := l.entries.Peek(int(min(left, scanBuffer)))
		if err != nil {
			return leaf, err
		}
		l.digest.Write(part)
		if _, err := l.entries.Discard(len(part)); err != nil {
			return leaf, err
		}
		left -= int64(len(part))
	}
	l.at, l.view = l.at+int64(h.size), h.id.View //nolint:gosec // a size has 48 bits
	return e.leaf([32]byte(l.digest.Sum(nil))), nil
}

// finish checks that nothing follows the last entry.
func (l *leafReader) finish(last synod.SeqNo) error {
	if l.at != l.end {
		return corrupt(l.at, last, "%d bytes follow the last entry", l.end-l.at)
	}
	return nil
}

// FirstSignature returns the first signature transaction of a committed chunk. It reads only the
// start of the entries before it.
func FirstSignature(r io.ReaderAt, size int64, name Name) (*Entry, error) {
	if name.Pruned != 0 {
		t, err := readPrunedTable(r, size, name)
		if err != nil {
			return nil, err
		}
		return t.signatureFrom(r, 0)
	}
	end, err := chunkEnd(r, size, name)
	if err != nil {
		return nil, err
	}
	at := int64(chunkHeader)
	for seqno := name.Start; seqno <= name.End; seqno++ {
		e, length, err := signatureAt(r, at, end, seqno)
		if err != nil || e != nil {
			return e, err
		}
		at += length
	}
	return nil, corrupt(0, name.Start, "no entry up to %d is a signature", name.End)
}

// signatureAt returns the size of the entry at a position, and the entry if it is a signature.
func signatureAt(r io.ReaderAt, at, end int64, seqno synod.SeqNo) (signature *Entry, size int64, err error) {
	b := make([]byte, min(startSize, end-at))
	if err := readFull(r, b, at); err != nil {
		return nil, 0, err
	}
	h, err := headAt(b, at, end, seqno)
	if err != nil {
		return nil, 0, err
	}
	e := &Entry{}
	if err := e.parseStart(h, b[:min(uint64(len(b)), h.size)]); err != nil {
		return nil, 0, err
	}
	if !e.IsSignature() {
		return nil, int64(h.size), nil //nolint:gosec // a size has 48 bits
	}
	if h.size > SignatureMax {
		return nil, 0, corrupt(at, seqno, "signature transaction of %d bytes", h.size)
	}
	whole := make([]byte, h.size)
	if err := readFull(r, whole, at); err != nil {
		return nil, 0, err
	}
	signature, err = ParseEntry(whole)
	return signature, int64(h.size), err
}

// chunkEnd returns the end of the entries of a committed chunk. It checks that the positions
// table has the length that the name requires.
func chunkEnd(r io.ReaderAt, size int64, name Name) (int64, error) {
	var header [chunkHeader]byte
	if size < chunkHeader {
		return 0, corrupt(0, name.Start, "%d bytes are too few for a chunk", size)
	}
	if err := readFull(r, header[:], 0); err != nil {
		return 0, err
	}
	end, entries := binary.LittleEndian.Uint64(header[:]), uint64(name.End-name.Start+1)
	if end < chunkHeader || end > uint64(size) || uint64(size)-end != entries*positionSize || entries > end/entryMin {
		return 0, corrupt(0, name.Start, "positions table at %d in a file of %d bytes with %d entries", end, size, entries)
	}
	return int64(end), nil //nolint:gosec // end is at most size
}

// headAt reads the head of an entry at a position in a chunk whose entries end at end.
func headAt(b []byte, at, end int64, seqno synod.SeqNo) (head, error) {
	if len(b) < entryMin {
		return head{}, corrupt(at, seqno, "%d bytes are too few for an entry", len(b))
	}
	h, reason := parseHead(b)
	switch {
	case reason != "":
	case h.size > uint64(end-at): //nolint:gosec // a size is not negative
		reason = fmt.Sprintf("entry of %d bytes, but only %d are left", h.size, end-at)
	case h.id.SeqNo != seqno:
		reason = fmt.Sprintf("entry has seqno %d", h.id.SeqNo)
	}
	if reason != "" {
		return h, corrupt(at, seqno, "%s", reason)
	}
	return h, nil
}
