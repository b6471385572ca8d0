package ledger

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"synod"
)

// The format of a chunk file (CCF: src/host/ledger.h):
//
//	0             offset of the positions table, 0 while the chunk is incomplete
//	8             entries, without gaps
//	table offset  offset of each entry as 4 bytes
const (
	chunkHeader  = 8
	positionSize = 4
	offsetMax    = math.MaxUint32 // maximum offset of an entry

	scanBuffer = 256 << 10
)

// appendTable appends the positions table.
func appendTable(dst []byte, positions []uint32) []byte {
	for _, p := range positions {
		dst = binary.LittleEndian.AppendUint32(dst, p)
	}
	return dst
}

// readTable returns the positions, and the offset of the positions table, which is also the
// end of the entries. For an incomplete chunk it returns nil and the size of the file. A
// file that is too short for a header is an error. CCF's test suites search for some of the
// error texts.
func readTable(r io.ReaderAt, size int64) (int64, []uint32, error) {
	offset, count, err := findTable(r, size)
	if err != nil || count == 0 {
		return offset, nil, err
	}
	positions, err := readPositions(r, offset, 0, count)
	if err != nil {
		return 0, nil, err
	}
	return offset, positions, nil
}

// findTable is like readTable, but returns only the number of positions.
func findTable(r io.ReaderAt, size int64) (table, count int64, err error) {
	var header [chunkHeader]byte
	if size < chunkHeader {
		return 0, 0, corrupt(0, 0, "Failed to read positions offset from ledger file: %d bytes are too few for a chunk", size)
	}
	if err := readFull(r, header[:], 0); err != nil {
		return 0, 0, err
	}
	if string(header[:]) == prunedMagic {
		return 0, 0, &CorruptError{Pruned: true, Reason: "the file is pruned, so its entries cannot be replayed: a later snapshot has their state"}
	}
	offset := binary.LittleEndian.Uint64(header[:])
	if offset == 0 {
		return size, 0, nil
	}
	if offset > uint64(size) {
		return 0, 0, corrupt(0, 0, "Invalid table offset %d greater than total file size %d", offset, size)
	}
	if offset < chunkHeader {
		return 0, 0, corrupt(0, 0, "positions table at %d in a file of %d bytes", offset, size)
	}
	length := size - int64(offset)                                                               //nolint:gosec // offset is at most size
	if length == 0 || length%positionSize != 0 || length/positionSize > int64(offset)/entryMin { //nolint:gosec // offset is at most size
		return 0, 0, corrupt(int64(offset), 0, "positions table of %d bytes", length) //nolint:gosec // offset is at most size
	}
	return int64(offset), length / positionSize, nil //nolint:gosec // offset is at most size
}

// readPositions reads count positions from an index on. It checks that they ascend, and are before the table.
func readPositions(r io.ReaderAt, table, first, count int64) ([]uint32, error) {
	b := make([]byte, count*positionSize)
	if err := readFull(r, b, table+first*positionSize); err != nil {
		return nil, err
	}
	positions, low := make([]uint32, count), int64(chunkHeader)
	for i := range count {
		positions[i] = binary.LittleEndian.Uint32(b[i*positionSize:])
		at := int64(positions[i])
		if at < low || at+entryMin > table || first+i == 0 && at != chunkHeader {
			return nil, corrupt(table+(first+i)*positionSize, 0, "position %d of entry %d", at, first+i)
		}
		low = at + entryMin
	}
	return positions, nil
}

func readFull(r io.ReaderAt, b []byte, off int64) error {
	n, err := r.ReadAt(b, off)
	if n == len(b) {
		return nil
	}
	if err == nil || err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

// Scanner reads the entries of one chunk in order, and checks that no entry is missing
// between them. It belongs to one goroutine.
type Scanner struct {
	r         *bufio.Reader
	off       int64 // position of the next entry
	end       int64 // end of the entries
	next      synod.SeqNo
	view      synod.View // view of the previous entry
	positions []uint32   // nil for an incomplete chunk
	read      int        // number of entries that were read from the file
	pruned    *stubs     // nil for a whole file
}

// NewScanner returns a scanner for a chunk of size bytes whose first entry is start. If the
// bytes are not in the format, the error is a *CorruptError without a file name.
func NewScanner(r io.ReaderAt, size int64, start synod.SeqNo) (*Scanner, error) {
	end, positions, err := readTable(r, size)
	if err != nil {
		return nil, err
	}
	s := newScanner(r, end, start)
	s.positions = positions
	return s, nil
}

// newScanner reads the entries up to end. It ignores the chunk's header.
func newScanner(r io.ReaderAt, end int64, start synod.SeqNo) *Scanner {
	return scannerAt(r, chunkHeader, end, start)
}

// Complete reports whether the chunk has its positions table.
func (s *Scanner) Complete() bool { return s.positions != nil }

// Offset returns the position of the next entry, or the end of the entries.
func (s *Scanner) Offset() int64 { return s.off }

// Next returns the next entry, or io.EOF after the last. After a *CorruptError, Offset
// returns the end of the readable entries.
func (s *Scanner) Next() (*Entry, error) { return s.NextInto(&Entry{}) }

// NextInto is Next for a caller that no longer needs e. It returns e, whose fields and bytes it has overwritten.
func (s *Scanner) NextInto(e *Entry) (*Entry, error) {
	if s.pruned != nil {
		return s.nextPruned(e)
	}
	return s.nextInFile(e)
}

func (s *Scanner) nextInFile(e *Entry) (*Entry, error) {
	if s.off == s.end {
		if s.positions != nil && s.read != len(s.positions) {
			return nil, corrupt(s.end, s.next, "%d entries, but %d positions", s.read, len(s.positions))
		}
		return nil, io.EOF
	}
	if s.end-s.off < entryMin {
		return nil, s.fault("%d bytes are too few for an entry", s.end-s.off)
	}
	b, err := s.r.Peek(entryMin)
	if err != nil {
		return nil, err
	}
	h, reason := parseHead(b)
	switch {
	case reason != "":
		return nil, s.fault("%s", reason)
	case h.size > uint64(s.end-s.off): //nolint:gosec // a size is not negative
		return nil, s.fault("entry of %d bytes, but only %d are left", h.size, s.end-s.off)
	case h.id.SeqNo != s.next:
		return nil, s.fault("entry has seqno %d", h.id.SeqNo)
	case h.id.View < s.view:
		return nil, s.fault("view goes back from %d to %d", s.view, h.id.View)
	case s.positions != nil && (s.read >= len(s.positions) || s.off != int64(s.positions[s.read])):
		return nil, s.fault("entry is not where the positions table says")
	}
	raw := e.Raw
	if uint64(cap(raw)) < h.size {
		raw = make([]byte, h.size)
	}
	raw = raw[:h.size]
	if _, err := io.ReadFull(s.r, raw); err != nil {
		return nil, err
	}
	err = e.Parse(raw)
	if err != nil {
		return nil, err.(*CorruptError).in("", s.off) //nolint:errorlint // Parse returns no other
	}
	s.off += int64(h.size) //nolint:gosec // the entry fits into the file
	s.next++
	s.read++
	s.view = h.id.View
	return e, nil
}

func (s *Scanner) fault(format string, args ...any) *CorruptError {
	return &CorruptError{Offset: s.off, SeqNo: s.next, Reason: fmt.Sprintf(format, args...), Tail: s.positions == nil}
}
