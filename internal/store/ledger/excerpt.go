package ledger

import (
	"bufio"
	"errors"
	"io"
	"iter"
	"slices"
	"sync"

	"synod"
)

// Excerpt selects the last Count entries of a chunk before the entry Before. A Before of 0 means the end of the chunk.
type Excerpt struct {
	Before synod.SeqNo
	Count  int // at least 1
	// Marks is for a chunk without a positions table. With nil, such a chunk is read from its beginning.
	Marks *Marks
}

// Placed is an entry with its position in its chunk.
type Placed struct {
	*Entry
	Offset int64
}

// Range returns the selected entries of a chunk with the entries start to end. If there are none, last is below first.
func (x Excerpt) Range(start, end synod.SeqNo) (first, last synod.SeqNo) {
	last = end
	if x.Before != 0 {
		last = min(end, x.Before-1)
	}
	return max(start, last+1-min(last, synod.SeqNo(x.Count))), last //nolint:gosec // Count is positive
}

// Read yields the selected entries of a chunk that begins with start, and reads little else. An error ends it. An
// incomplete chunk ends before its first unreadable entry, which a node may be writing.
func (x Excerpt) Read(r io.ReaderAt, size int64, start synod.SeqNo) iter.Seq2[Placed, error] {
	return func(yield func(Placed, error) bool) {
		s, first, last, err := x.seek(r, size, start)
		for err == nil && first <= last && s.next <= last {
			p := Placed{Offset: s.off}
			p.Entry, err = s.Next()
			if err == nil && p.TxID.SeqNo >= first && !yield(p, nil) {
				return
			}
		}
		if err != nil {
			yield(Placed{}, err)
		}
	}
}

// ReadByName is Read for a reader that can do without dropped entries. Of a pruned file, it yields those among the
// selected entries that remain.
func (x Excerpt) ReadByName(r io.ReaderAt, size int64, name Name) iter.Seq2[Placed, error] {
	if name.Pruned == 0 {
		return x.Read(r, size, name.Start)
	}
	return func(yield func(Placed, error) bool) {
		t, err := readPrunedTable(r, size, name)
		if err != nil {
			yield(Placed{}, err)
			return
		}
		first, last := x.Range(name.Start, name.End)
		from, _ := t.find(first)
		after, _ := t.find(last + 1)
		s := scannerAt(r, t.offset(from), t.offset(after), first)
		for i := from; i < after; i++ {
			s.next = t.seqno(i)
			p := Placed{Offset: s.off}
			p.Entry, err = s.Next()
			if errors.Is(err, io.EOF) {
				err = s.fault("entry is not where the positions table says")
			}
			if !yield(p, err) || err != nil {
				return
			}
		}
	}
}

// seek returns the selected entries, and a scanner at the first of them or shortly before it.
//
//nolint:gosec // findTable bounds count, and Range stays within it
func (x Excerpt) seek(r io.ReaderAt, size int64, start synod.SeqNo) (s *Scanner, first, last synod.SeqNo, err error) {
	end, count, err := findTable(r, size)
	if err != nil {
		return nil, 0, 0, err
	}
	if count == 0 {
		marks := x.Marks
		if marks == nil {
			marks = &Marks{}
		}
		return marks.seek(r, size, start, x)
	}
	first, last = x.Range(start, start+synod.SeqNo(count)-1)
	if last < first {
		return nil, first, last, nil
	}
	wanted := int64(last - first + 1)
	positions, err := readPositions(r, end, int64(first-start), min(wanted+1, count-int64(first-start)))
	if err != nil {
		return nil, 0, 0, err
	}
	if int64(len(positions)) > wanted {
		end = int64(positions[wanted])
	}
	return scannerAt(r, int64(positions[0]), end, first), first, last, nil
}

// scannerAt reads the entries between two positions. next is the first of them.
func scannerAt(r io.ReaderAt, from, end int64, next synod.SeqNo) *Scanner {
	length := max(end-from, 0)
	section := io.NewSectionReader(r, from, length)
	return &Scanner{r: bufio.NewReaderSize(section, int(min(length+entryMin, scanBuffer))), off: from, end: end, next: next}
}

// markEvery is the number of entries between two marks.
const markEvery = 64

// Marks remembers some positions in one incomplete chunk, so that the next Excerpt need not read it from its
// beginning. The zero value is ready, and safe for concurrent use.
type Marks struct {
	mu   sync.Mutex
	list []mark // guarded by mu, in order
}

type mark struct {
	id     synod.TxID
	offset int64
}

// seek is Excerpt.seek for an incomplete chunk.
func (m *Marks) seek(r io.ReaderAt, size int64, start synod.SeqNo, x Excerpt) (s *Scanner, first, last synod.SeqNo, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	// A new primary may have replaced the last entries. If an entry still has its ID, those before it are the same too.
	for len(m.list) > 0 && !m.list[len(m.list)-1].isIn(r, size) {
		m.list = m.list[:len(m.list)-1]
	}
	s = m.scanner(r, size, start, x.Before-1) // 0 wraps around to the highest number
	var e Entry
	for err == nil && (x.Before == 0 || s.next < x.Before) {
		at := s.off
		_, err = s.NextInto(&e)
		if err == nil && (len(m.list) == 0 || e.TxID.SeqNo >= m.list[len(m.list)-1].id.SeqNo+markEvery) {
			m.list = append(m.list, mark{e.TxID, at})
		}
	}
	hasEnded := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(*CorruptError))
	if err != nil && !hasEnded {
		return nil, 0, 0, err
	}
	first, last = x.Range(start, s.next-1)
	return m.scanner(r, s.off, start, first), first, last, nil
}

// scanner begins at the last mark that is not after an entry.
func (m *Marks) scanner(r io.ReaderAt, end int64, start, seqno synod.SeqNo) *Scanner {
	for _, k := range slices.Backward(m.list) {
		if k.id.SeqNo <= seqno {
			return scannerAt(r, k.offset, end, k.id.SeqNo)
		}
	}
	return newScanner(r, end, start)
}

func (k mark) isIn(r io.ReaderAt, size int64) bool {
	var b [entryMin]byte
	if k.offset+entryMin > size || readFull(r, b[:], k.offset) != nil {
		return false
	}
	h, reason := parseHead(b[:])
	return reason == "" && h.id == k.id
}
