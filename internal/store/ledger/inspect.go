package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"synod"
)

// Suspect records that the file with an entry may be damaged. The log calls it when it cannot read a
// file, and readers call it when an entry is not genuine. It ignores entries that the log does not have.
func (l *Log) Suspect(seqno synod.SeqNo) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.chunkWith(seqno)
	if c == nil {
		return
	}
	if l.suspects == nil {
		l.suspects = map[synod.SeqNo]bool{}
	}
	l.suspects[c.start] = true
}

// TakeSuspects returns the first entry of each file that was suspected since the last call.
func (l *Log) TakeSuspects() []synod.SeqNo {
	l.mu.Lock()
	defer l.mu.Unlock()
	starts := slices.Sorted(maps.Keys(l.suspects))
	l.suspects = nil
	return starts
}

// chunkWith returns the chunk with an entry, or nil. The caller holds mu.
func (l *Log) chunkWith(seqno synod.SeqNo) *chunk {
	if i, found := slices.BinarySearchFunc(l.chunks, seqno, holds); found {
		return l.chunks[i]
	}
	return l.late.find(seqno)
}

// Inspected describes the file that Inspect has read, or has tried to read.
type Inspected struct {
	Path       string
	Start, End synod.SeqNo // its committed entries
	Bytes      int64
}

// Verifier checks the entries of one file. next returns them in order, with a stub for each dropped
// one, and then io.EOF.
type Verifier func(next func() (*Entry, error)) error

// ErrInterrupted means that the log was truncated, or files were moved, during Inspect. Call it again.
var ErrInterrupted = errors.New("the log has changed during the inspection")

// Inspect passes the committed entries of the file with an entry to verify. It opens the file by its
// name, because a file that is already open hides that it was deleted or replaced. The error wraps
// ErrNotFound if the entry is not committed, or not in the log.
func (l *Log) Inspect(seqno synod.SeqNo, committed synod.TxID, verify Verifier) (Inspected, error) {
	last := l.committedOnDisk(committed)
	l.mu.RLock()
	c := l.chunkWith(seqno)
	if c == nil || seqno > last || l.closed {
		l.mu.RUnlock()
		return Inspected{}, fmt.Errorf("committed entry %d: %w", seqno, ErrNotFound)
	}
	epoch, name := l.epoch, c.name
	s := span{path: c.path(), start: c.start, last: c.end, positions: c.positions, end: c.size, pruned: name.Pruned}
	var writing *handle
	if c.h != nil {
		writing = c.h.acquire()
	}
	l.mu.RUnlock()

	file := Inspected{Path: s.path, Start: s.start, End: min(s.last, last)}
	named, err := l.openChunk(filepath.Dir(s.path), &s)
	if err == nil {
		file.Path, file.Bytes = named.path, named.end
		err = cmp.Or(s.scan(named.file, file.End, verify), named.release())
	}
	if writing != nil {
		// If somebody has replaced the file, the log still writes to the earlier one, and reads from it.
		err = cmp.Or(err, s.scan(writing.file, file.End, verify), writing.release())
	}
	if err == nil {
		return file, nil
	}

	l.wmu.Lock() // the writer renames a file before it records the new name
	defer l.wmu.Unlock()
	if epoch != l.epoch || name != c.name {
		return file, ErrInterrupted
	}
	return file, err
}

// committedOnDisk returns the last entry on disk that is certain to be committed. A disk that has not
// reached the view of the commit can still have entries that a new primary has replaced.
func (l *Log) committedOnDisk(committed synod.TxID) synod.SeqNo {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if l.lastView < committed.View {
		return min(l.committed, committed.SeqNo)
	}
	return min(l.last, committed.SeqNo)
}

// scan passes the entries of a file to verify, up to last.
func (s *span) scan(f File, last synod.SeqNo, verify Verifier) error {
	scanner, err := s.scanner(f)
	if err != nil {
		return err
	}
	return verify(func() (*Entry, error) {
		if scanner.next > last {
			return nil, io.EOF
		}
		e, err := scanner.Next()
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, corrupt(scanner.off, scanner.next, "the file ends too early")
		}
		return e, err
	})
}

// scanner ignores the header and the positions table of a chunk that is not committed, because the
// writer may be changing them.
func (s *span) scanner(f File) (*Scanner, error) {
	if s.positions != nil {
		return newScanner(f, s.end, s.start), nil
	}
	size, err := f.Size()
	if err != nil {
		return nil, ioError("stat", s.path, err)
	}
	return NewScannerByName(f, size, Name{Start: s.start, End: s.last, Pruned: s.pruned})
}
