package ledger

import (
	"fmt"
	"slices"

	"synod"
)

// Truncate removes all entries after last. If one of them is committed, the error is
// ErrCommitted. Without entries after last, it does nothing.
func (l *Log) Truncate(last synod.SeqNo) error {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if err := l.writable(); err != nil {
		return err
	}
	if last >= l.last {
		return nil
	}
	if last < l.committed {
		return fmt.Errorf("truncate to %d below %d: %w", last, l.committed, ErrCommitted)
	}
	return l.truncate(last)
}

// truncate hides the entries after last from readers, and then removes them from the disk,
// newest file first. Each step is on disk before the next. So after a crash, no entries are
// missing in between, and no old bytes follow newer entries.
func (l *Log) truncate(last synod.SeqNo) error {
	if last+1 < l.first {
		return fmt.Errorf("truncate to %d: log starts at %d: %w", last, l.first, ErrNotFound)
	}
	view, err := l.viewBefore(last + 1)
	if err != nil {
		return err
	}
	i := len(l.chunks)
	for i > 0 && l.chunks[i-1].start > last {
		i--
	}
	var shorter *chunk
	var h *handle
	if i > 0 && l.chunks[i-1].end > last {
		shorter, h = l.chunks[i-1], l.chunks[i-1].h
	}
	if shorter != nil && h == nil { // before any change, so that the log outlasts a shortage of descriptors
		f, err := l.fs.Open(shorter.path(), true)
		if err != nil {
			return ioError("open", shorter.path(), err)
		}
		h = newHandle(f, shorter.path())
	}
	l.mu.Lock()
	l.epoch++
	l.last = last
	removed := slices.Clone(l.chunks[i:])
	l.chunks = slices.Clip(l.chunks[:i])
	for _, c := range removed {
		l.cache.drop(c)
	}
	if shorter != nil {
		kept := int(last - shorter.start + 1) //nolint:gosec // the entries of one file
		shorter.end, shorter.size = last, int64(shorter.positions[kept])
		shorter.positions = slices.Clone(shorter.positions[:kept])
		l.cache.drop(shorter)
	}
	l.mu.Unlock()
	l.lastView = view

	for _, c := range slices.Backward(removed) {
		if err := l.remove(c); err != nil {
			return err
		}
	}
	if shorter == nil {
		return nil
	}
	return l.cut(shorter, h)
}

func (l *Log) remove(c *chunk) error {
	if c == l.active {
		l.active = nil
		if err := c.h.release(); err != nil {
			return l.fail("close", c.path(), err)
		}
	}
	if err := l.fs.Remove(c.path()); err != nil {
		return l.fail("remove", c.path(), err)
	}
	if err := l.syncDir(c.dir); err != nil {
		return l.fail("sync", c.dir, err)
	}
	return nil
}

// cut shortens a chunk's file to its remaining entries, and makes the chunk the active one.
// At least one entry must remain.
func (l *Log) cut(c *chunk, h *handle) error {
	if err := l.reopen(h.file, c.path(), c.size, c.complete); err != nil {
		return err
	}
	l.mu.Lock()
	c.h, c.complete = h, false
	l.epoch++ // prevents that readers cache an intermediate state
	l.cache.drop(c)
	l.mu.Unlock()
	l.active = c
	return nil
}

// reopen makes a chunk's file incomplete again, with its entries ending at size. The header
// is cleared on disk before the positions table is removed.
func (l *Log) reopen(f File, path string, size int64, complete bool) error {
	if complete {
		if _, err := f.WriteAt(make([]byte, chunkHeader), 0); err != nil {
			return l.fail("write", path, err)
		}
		if err := f.Sync(); err != nil {
			return l.fail("sync", path, err)
		}
	}
	if err := f.Truncate(size); err != nil {
		return l.fail("truncate", path, err)
	}
	if err := f.Sync(); err != nil {
		return l.fail("sync", path, err)
	}
	return nil
}
