package ledger

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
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
func Leaves(r io.ReaderAt, size int64, name Name, fn func(leaf [32]byte) error) error {
	end, err := chunkEnd(r, size, name)
	if err != nil {
		return err
	}
	entries := bufio.NewReaderSize(io.NewSectionReader(r, chunkHeader, end-chunkHeader), scanBuffer)
	positions := bufio.NewReader(io.NewSectionReader(r, end, size-end))
	at, view := int64(chunkHeader), synod.View(0)
	digest := sha256.New()
	for seqno := name.Start; seqno <= name.End; seqno++ {
		var position [positionSize]byte
		if _, err := io.ReadFull(positions, position[:]); err != nil {
			return err
		}
		if int64(binary.LittleEndian.Uint32(position[:])) != at {
			return corrupt(at, seqno, "entry is not where the positions table says")
		}
		b, err := entries.Peek(int(min(startSize, end-at)))
		if err != nil {
			return err
		}
		h, err := headAt(b, at, end, seqno)
		if err != nil {
			return err
		}
		if h.id.View < view {
			return corrupt(at, seqno, "view goes back from %d to %d", view, h.id.View)
		}
		e := &Entry{}
		if err := e.parseStart(h, b[:min(uint64(len(b)), h.size)]); err != nil {
			return err
		}
		digest.Reset()
		for left := int64(h.size); left > 0; {
			part, err := entries.Peek(int(min(left, scanBuffer)))
			if err != nil {
				return err
			}
			digest.Write(part)
			if _, err := entries.Discard(len(part)); err != nil {
				return err
			}
			left -= int64(len(part))
		}
		if err := fn(e.leaf([32]byte(digest.Sum(nil)))); err != nil {
			return err
		}
		at, view = at+int64(h.size), h.id.View
	}
	if at != end {
		return corrupt(at, name.End, "%d bytes follow the last entry", end-at)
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
		return nil, int64(h.size), nil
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
	return int64(end), nil
}

// headAt reads the head of an entry at a position in a chunk whose entries end at end.
func headAt(b []byte, at, end int64, seqno synod.SeqNo) (head, error) {
	if len(b) < entryMin {
		return head{}, corrupt(at, seqno, "%d bytes are too few for an entry", len(b))
	}
	h, reason := parseHead(b)
	switch {
	case reason != "":
	case h.size > uint64(end-at):
		reason = fmt.Sprintf("entry of %d bytes, but only %d are left", h.size, end-at)
	case h.id.SeqNo != seqno:
		reason = fmt.Sprintf("entry has seqno %d", h.id.SeqNo)
	}
	if reason != "" {
		return h, corrupt(at, seqno, "%s", reason)
	}
	return h, nil
}
