package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sort"

	"synod"
)

// Read returns the entries from..to. It returns fewer if the log ends earlier or if their
// size would exceed maxBytes (0: no limit), but at least the first one. The error is
// ErrNotFound if the log does not have the entry from, and a *CorruptError if a file is
// damaged. If from was dropped, the error is a *PrunedError; a later dropped entry ends the result. The caller owns the slices.
func (l *Log) Read(from, to synod.SeqNo, maxBytes int) ([][]byte, error) {
	var entries [][]byte
	size := 0
	for from <= to {
		budget := 0
		if maxBytes > 0 {
			if budget = maxBytes - size; budget <= 0 {
				break
			}
		}
		part, err := l.readPart(from, to, budget)
		if errors.Is(err, ErrNotFound) && len(entries) > 0 {
			break
		}
		if err != nil {
			return nil, err
		}
		if maxBytes > 0 && len(entries) > 0 && size+len(part[0]) > maxBytes {
			break
		}
		for _, e := range part {
			size += len(e)
		}
		entries = append(entries, part...)
		from += synod.SeqNo(len(part))
	}
	if len(entries) == 0 {
		return nil, fmt.Errorf("entries %d to %d: %w", from, to, ErrNotFound)
	}
	return entries, nil
}

// View returns the view of an entry, read from its initialisation vector.
func (l *Log) View(seqno synod.SeqNo) (synod.View, error) {
	var view synod.View
	err := l.at(seqno, seqno, func(s span) error {
		b, err := s.read(seqno, seqno, entryMin)
		if err != nil {
			return err
		}
		h, err := s.head(b, seqno)
		view = h.id.View
		return err
	})
	return view, err
}

// Path returns the file of an entry, for messages. If there is none, it returns the main directory.
func (l *Log) Path(seqno synod.SeqNo) string {
	path := l.cfg.Dir
	_ = l.at(seqno, seqno, func(s span) error { // the caller already has an error
		// The open file can be in a read-only directory, or have a newer name.
		path = filepath.Join(filepath.Dir(s.h.path), filepath.Base(s.path))
		return nil
	})
	return path
}

// EndOf returns the offset at which an entry ends in its file.
func (l *Log) EndOf(seqno synod.SeqNo) (offset int64, err error) {
	err = l.at(seqno, seqno, func(s span) error {
		offset = s.offset(seqno + 1)
		return nil
	})
	return offset, err
}

// Forget closes the files of completed chunks, so that the next read finds a file that was replaced.
func (l *Log) Forget() { l.cache.close() }

// viewBefore returns the view of the entry before seqno, which later entries must not be below.
// It is 0 if the log lacks that entry, or if its file is old and cannot be read: new entries do
// not need it.
func (l *Log) viewBefore(seqno synod.SeqNo) (synod.View, error) {
	if seqno <= l.first {
		return 0, nil
	}
	view, err := l.View(seqno - 1)
	if i, found := slices.BinarySearchFunc(l.chunks, seqno-1, holds); err != nil && found && l.chunks[i].name.Committed {
		l.warn("cannot read a committed ledger file", l.chunks[i].path())
		return 0, nil
	}
	return view, err
}

// readPart reads at least one entry from one chunk.
func (l *Log) readPart(from, to synod.SeqNo, maxBytes int) ([][]byte, error) {
	var entries [][]byte
	if maxBytes > 0 {
		to = min(to, from+synod.SeqNo(maxBytes/entryMin)) // more cannot fit
	}
	err := l.at(from, to, func(s span) error {
		to := min(to, s.last)
		if maxBytes > 0 {
			over := sort.Search(int(to-from), func(i int) bool { //nolint:gosec // the entries of one file
				return s.offset(from+synod.SeqNo(i)+2)-s.offset(from) > int64(maxBytes) //nolint:gosec // a size is not negative
			})
			to = from + synod.SeqNo(over) //nolint:gosec // a size is not negative
		}
		buf, err := s.read(from, to, 0)
		if err != nil {
			return err
		}
		entries = make([][]byte, 0, to-from+1)
		for seqno := from; seqno <= to; seqno++ {
			n := s.offset(seqno+1) - s.offset(seqno)
			if _, err := s.head(buf[:n], seqno); err != nil {
				return err
			}
			entries = append(entries, buf[:n:n])
			buf = buf[n:]
		}
		return nil
	})
	return entries, err
}

// span is a reader's copy of the state of one chunk: its file and the positions of its
// entries.
type span struct {
	h         *handle
	path      string
	start     synod.SeqNo // the entry of positions[0]
	last      synod.SeqNo // last readable entry
	positions []uint32
	end       int64       // end of the entries
	pruned    synod.SeqNo // from the file's name
	late      bool        // the chunk was added to a read-only directory after Open
}

func (s *span) offset(seqno synod.SeqNo) int64 {
	if i := int(seqno - s.start); i < len(s.positions) { //nolint:gosec // the entries of one file
		return int64(s.positions[i])
	}
	return s.end
}

// locate reads the positions of the entries from..to, if the span has none. The whole table would
// cost more than the entry that a receipt needs.
func (s *span) locate(from, to synod.SeqNo) error {
	if s.positions != nil {
		return nil
	}
	if s.h.pruned != nil {
		return s.locateRun(from)
	}
	to = min(to, s.last)
	positions, err := readPositions(s.h.file, s.end, int64(from-s.start), int64(min(to+1, s.last)-from)+1) //nolint:gosec // load has compared the numbers with the file's size
	if err != nil {
		return s.h.unreadable(err)
	}
	s.start, s.positions = from, positions
	return nil
}

// locateRun narrows the span of a pruned file to the entries from one on, up to the next dropped one.
func (s *span) locateRun(from synod.SeqNo) error {
	t := s.h.pruned
	i, found := t.find(from)
	if !found {
		return &PrunedError{SeqNo: from, Next: t.seqno(i)}
	}
	s.start, s.last = from, t.runEnd(i)
	s.positions, s.end = t.positions[i:], t.end
	return nil
}

// read reads the entries from..to. If limit is not zero, it reads only the first limit
// bytes.
func (s *span) read(from, to synod.SeqNo, limit int) ([]byte, error) {
	b := make([]byte, s.offset(to+1)-s.offset(from))
	if limit > 0 && limit < len(b) {
		b = b[:limit]
	}
	if err := readFull(s.h.file, b, s.offset(from)); err != nil {
		return nil, ioError("read", s.path, err)
	}
	return b, nil
}

// head checks that b starts with the entry seqno.
func (s *span) head(b []byte, seqno synod.SeqNo) (head, error) {
	h, reason := parseHead(b)
	size := s.offset(seqno+1) - s.offset(seqno)
	switch {
	case reason != "":
	case h.id.SeqNo != seqno:
		reason = fmt.Sprintf("entry has seqno %d", h.id.SeqNo)
	case h.size != uint64(size): //nolint:gosec // a size is not negative
		reason = fmt.Sprintf("entry has %d bytes, want %d", h.size, size)
	}
	if reason == "" {
		return h, nil
	}
	e := corrupt(s.offset(seqno), seqno, "%s", reason)
	e.File = s.path
	e.Hint = hintRestore
	return h, e
}

// at calls fn with the chunk that has the entry seqno. fn may use the offsets of the entries
// seqno..to only. at calls fn again if the log was truncated in the meantime.
func (l *Log) at(seqno, to synod.SeqNo, fn func(span) error) error {
	for {
		l.mu.RLock()
		if l.closed {
			l.mu.RUnlock()
			return ErrClosed
		}
		i := sort.Search(len(l.chunks), func(i int) bool { return l.chunks[i].end >= seqno })
		var c *chunk
		if seqno <= l.last && i < len(l.chunks) && l.chunks[i].start <= seqno {
			c = l.chunks[i]
		}
		epoch := l.epoch
		var s span
		if c != nil {
			s = span{path: c.path(), start: c.start, last: min(c.end, l.last), positions: c.positions, end: c.size, pruned: c.name.Pruned}
			if c.h != nil {
				s.h = c.h.acquire()
			}
		}
		l.mu.RUnlock()
		if c == nil {
			if c = l.missing(seqno); c == nil {
				return fmt.Errorf("entry %d: %w", seqno, ErrNotFound)
			}
			s = span{path: c.path(), start: c.start, last: c.end, pruned: c.name.Pruned, late: true}
		}

		err := l.use(c, &s, epoch, func(s span) error {
			err := s.locate(seqno, to)
			if err == nil {
				return fn(s)
			}
			if errors.Is(err, ErrNotFound) { // the entry was dropped
				return err
			}
			l.cache.drop(c) // the operator may replace the file
			if s.late {
				return l.notWhole(c, err)
			}
			return err
		})

		l.mu.RLock()
		same := epoch == l.epoch
		l.mu.RUnlock()
		if !same {
			continue
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			l.Suspect(seqno)
		}
		return err
	}
}

func (l *Log) use(c *chunk, s *span, epoch uint64, fn func(span) error) error {
	if s.h == nil {
		s.h = l.cache.get(c)
	}
	if s.h == nil {
		h, err := l.openChunk(filepath.Dir(s.path), s)
		if err != nil && s.late {
			return l.notWhole(c, err)
		}
		if err != nil {
			return err
		}
		l.mu.RLock()
		if epoch == l.epoch && !l.closed {
			l.cache.put(c, h.acquire())
		}
		l.mu.RUnlock()
		s.h = h
	}
	if s.positions == nil {
		s.positions, s.end = s.h.positions, s.h.end
	}
	err := fn(*s)
	return errors.Join(err, ioError("close", s.path, s.h.release()))
}

// openChunk opens a completed chunk. Its file can have a new name since the reader copied
// the span: the committed name, or a name without .recovery, or both. An operator can also
// have moved it to a read-only directory. openChunk tries the names in the order in which a
// file can get them, so it also finds a file that is renamed at the same time.
func (l *Log) openChunk(dir string, s *span) (*handle, error) {
	final := Name{Start: s.start, End: s.last, Pruned: s.pruned, Committed: true}
	paths := []string{s.path}
	if final.Pruned == 0 {
		recovering := final
		recovering.Recovery = true
		for _, later := range []Name{recovering, {Start: s.start}, final} {
			paths = append(paths, filepath.Join(dir, later.String()))
		}
	}
	for _, dir := range l.cfg.ReadOnlyDirs {
		paths = append(paths, filepath.Join(dir, final.String()))
	}
	for _, path := range paths {
		f, err := l.fs.Open(path, false)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, ioError("open", path, err)
		}
		h := newHandle(f, path)
		if s.positions != nil {
			h.positions, h.end = s.positions, s.end
			return h, nil
		}
		if err := h.load(final); err != nil {
			return nil, errors.Join(err, h.release())
		}
		return h, nil
	}
	return nil, ioError("open", s.path, fs.ErrNotExist)
}

// load finds the positions of a completed chunk. It checks that their number matches the
// number of entries.
func (h *handle) load(name Name) error {
	size, err := h.file.Size()
	if err != nil {
		return ioError("stat", h.path, err)
	}
	if name.Pruned != 0 {
		h.pruned, err = readPrunedTable(h.file, size, name)
		return h.unreadable(err)
	}
	var count int64
	h.end, count, err = findTable(h.file, size)
	if err == nil && count == 0 {
		err = corrupt(0, 0, "a committed ledger file cannot be read: invalid table offset (0)")
	}
	if err == nil && synod.SeqNo(count) != name.End-name.Start+1 { //nolint:gosec // a count is not negative
		err = corrupt(0, 0, "%d positions for the entries %d to %d", count, name.Start, name.End)
	}
	return h.unreadable(err)
}

// unreadable adds the file and advice to an error from its positions table.
func (h *handle) unreadable(err error) error {
	if bad, ok := errors.AsType[*CorruptError](err); ok {
		bad = bad.in(h.path, 0)
		bad.Hint = hintRestore
		return bad
	}
	return ioError("read", h.path, err)
}

// hintRestore is the advice for damaged files whose entries other nodes have.
const hintRestore = "replace the file with a copy from another node or a backup: committed chunks are identical on all nodes"
