package ledger

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
)

// The sizes of a chunk's header, and of each element of its positions table, in bytes.
const (
	ChunkHeaderSize = chunkHeader
	PositionSize    = positionSize
)

// Layout computes what a complete chunk has before and after its entries. The zero value has no entries. A copy keeps
// its state while entries are added to the original.
type Layout struct {
	entryBytes int64
	table      []byte
}

// Add counts the next entry.
func (l *Layout) Add(raw []byte) error {
	if l.End() > offsetMax {
		return errors.New("the entries are too large for one ledger file")
	}
	l.table = binary.LittleEndian.AppendUint32(l.table, uint32(l.End())) //nolint:gosec // checked above
	l.entryBytes += int64(len(raw))
	return nil
}

// End returns the position after the entries.
func (l *Layout) End() int64 { return chunkHeader + l.entryBytes }

// Header returns the bytes before the entries.
func (l *Layout) Header() []byte {
	return binary.LittleEndian.AppendUint64(nil, uint64(l.End())) //nolint:gosec // a sum of lengths
}

// Table returns the bytes after the entries.
func (l *Layout) Table() []byte { return l.table }

// WriteChunk writes a complete chunk. It calls entries twice, because the chunk begins with their size.
func WriteChunk(to io.Writer, entries func(do func(raw []byte) error) error) error {
	var layout Layout
	err := entries(layout.Add)
	if err != nil {
		return err
	}
	w := bufio.NewWriterSize(to, scanBuffer)
	write := func(b []byte) error {
		_, err := w.Write(b)
		return err
	}
	return errors.Join(write(layout.Header()), entries(write), write(layout.Table()), w.Flush())
}
