package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"

	"synod"
)

// Open finds the chunks in the directories and returns a log that can be read and written.
// As in CCF (src/host/ledger.h):
//
//   - in read-only directories only committed chunks count;
//   - files of an unfinished recovery, and chunks that committed ones cover,
//     get .ignored appended to their names;
//   - uncommitted chunks are scanned, and an incomplete entry at the end of the
//     newest is removed.
//
// Unlike CCF, Open refuses damage that a crash cannot cause, with a *CorruptError. This is
// a missing or faulty entry in an uncommitted chunk that is not the newest (but see
// Config.Recover), or chunks that overlap.
//
// When Open returns, the content of the main directory is on disk, even if an earlier
// process had a failed sync. So the node may acknowledge all entries up to Last. Open does
// not change the read-only directories.
func Open(cfg Config) (*Log, error) {
	if cfg.Dir == "" {
		return nil, errors.New("ledger directory is not configured")
	}
	if cfg.FS == nil {
		cfg.FS = Disk()
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.CacheFiles <= 0 {
		cfg.CacheFiles = DefaultCacheFiles
	}
	l := &Log{cfg: cfg, fs: cfg.FS, log: cfg.Log, cache: &cache{max: cfg.CacheFiles}}
	if err := l.acquire(); err != nil {
		return nil, fmt.Errorf("open ledger: %w", err)
	}
	if err := l.scan(); err != nil {
		err = errors.Join(err, l.lock.Close())
		if l.active != nil {
			err = errors.Join(err, l.active.h.release())
		}
		l.cache.close()
		return nil, fmt.Errorf("open ledger: %w", err)
	}
	return l, nil
}

// acquire creates the main directory and locks it against other nodes, because two nodes
// that write to the same ledger would destroy it.
func (l *Log) acquire() (err error) {
	if err := l.fs.MkdirAll(l.cfg.Dir); err != nil {
		return ioError("mkdir", l.cfg.Dir, err)
	}
	l.lock, err = l.fs.Lock(l.cfg.Dir)
	if errors.Is(err, ErrInUse) {
		return fmt.Errorf("%s: %w", l.cfg.Dir, ErrInUse)
	}
	return ioError("lock", l.cfg.Dir, err)
}

func (l *Log) scan() error {
	committed, open, err := l.list()
	if err != nil {
		return err
	}
	if err := l.addCommitted(committed); err != nil {
		return err
	}
	if err := l.syncCommitted(); err != nil {
		return err
	}
	l.committed = max(l.end(), l.cfg.After)
	for i, c := range open {
		faulty, err := l.addOpen(c, i == len(open)-1)
		if err != nil {
			return err
		}
		if !faulty {
			continue
		}
		for _, c := range open[i+1:] {
			if err := l.setAside(c); err != nil {
				return err
			}
		}
		break
	}
	// After the end of a process, its last renames may exist only in memory.
	if err := l.fs.SyncDir(l.cfg.Dir); err != nil {
		return ioError("sync", l.cfg.Dir, err)
	}
	l.last = max(l.end(), l.cfg.After)
	l.first = l.last + 1
	for _, c := range slices.Backward(l.chunks) {
		if c.end+1 != l.first {
			break
		}
		l.first = c.start
	}
	if l.end() == l.last && l.last >= l.first {
		if l.lastView, err = l.View(l.last); err != nil {
			return err
		}
	}
	return nil
}

// end returns the last entry of the chunks found so far.
func (l *Log) end() synod.SeqNo {
	if len(l.chunks) == 0 {
		return 0
	}
	return l.chunks[len(l.chunks)-1].end
}

// list returns the committed chunks of all directories, and the other chunks of the main
// directory. Both are sorted by first entry, with the main directory first.
func (l *Log) list() (committed, open []*chunk, err error) {
	dirs := append([]string{l.cfg.Dir}, l.cfg.ReadOnlyDirs...)
	files := make([][]string, len(dirs))
	var elsewhere []Name
	for i, dir := range dirs {
		if files[i], err = l.fs.ReadDir(dir); err != nil {
			return nil, nil, ioError("read directory", dir, err)
		}
		for _, s := range files[i] {
			if n, ok := ParseName(s); ok && i > 0 && n.Committed && !n.Recovery && !n.Ignored {
				elsewhere = append(elsewhere, n)
			}
		}
	}
	if files[0], err = l.finishRecovery(files[0], elsewhere); err != nil {
		return nil, nil, err
	}
	for i, dir := range dirs {
		main := i == 0
		for _, s := range files[i] {
			n, ok := ParseName(s)
			switch {
			case !ok:
				l.warn("ignored a file in the ledger directory that is not a chunk", filepath.Join(dir, s))
			case n.Ignored:
			case n.Recovery && main:
				if err := l.setAside(&chunk{dir: dir, name: n}); err != nil {
					return nil, nil, err
				}
			case n.Committed && !n.Recovery:
				committed = append(committed, committedChunk(dir, n))
			case main:
				open = append(open, &chunk{dir: dir, name: n, start: n.Start})
			}
		}
	}
	order := func(a, b *chunk) int { return cmp.Compare(a.start, b.start) }
	slices.SortStableFunc(committed, l.preferred)
	slices.SortStableFunc(open, order)
	return committed, open, nil
}

// preferred sorts committed chunks by their first entry. Of several copies, one in the main directory comes first,
// because only that can be pruned. Then the least pruned does: a crash may have ended a Prune, and it runs again.
func (l *Log) preferred(a, b *chunk) int {
	elsewhere := func(c *chunk) int {
		if c.dir == l.cfg.Dir {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(elsewhere(a), elsewhere(b)), cmp.Compare(a.name.Pruned, b.name.Pruned))
}

// addCommitted adds each chunk once, even if there are several copies. A missing chunk is
// not an error here, because operators may have moved chunks away.
func (l *Log) addCommitted(chunks []*chunk) error {
	for _, c := range chunks {
		if n := len(l.chunks); n > 0 {
			before := l.chunks[n-1]
			if c.start == before.start && c.end == before.end {
				continue
			}
			if c.start <= before.end {
				return &CorruptError{File: c.path(), SeqNo: c.start, Reason: "overlaps " + before.path(), Hint: hintAside}
			}
			if c.start != before.end+1 {
				l.warn(missingBefore(c, before.end), c.path())
			}
		}
		l.chunks = append(l.chunks, c)
		l.pruned = max(l.pruned, c.name.Pruned)
	}
	return nil
}

// syncCommitted syncs the committed chunks in the main directory, because an operator may
// have copied them there. For chunks that a Log has written, this costs almost nothing.
func (l *Log) syncCommitted() error {
	var paths []string
	for _, c := range l.chunks {
		if c.dir == l.cfg.Dir {
			paths = append(paths, c.path())
		}
	}
	if len(paths) == 0 {
		return nil
	}
	return ioError("sync", l.cfg.Dir, l.fs.SyncFiles(paths))
}

// addOpen adds one uncommitted chunk of the main directory. faulty reports that the log
// ends in this chunk because of a fault, even if later chunks exist.
func (l *Log) addOpen(c *chunk, newest bool) (faulty bool, err error) {
	f, err := l.fs.Open(c.path(), true)
	if err != nil {
		return false, ioError("open", c.path(), err)
	}
	h := newHandle(f, c.path())
	size, err := l.writeAgain(f, c.path())
	if err != nil {
		return false, errors.Join(err, h.release())
	}
	keep, faulty, err := l.inspect(c, h, size, newest)
	if err != nil || !keep {
		return faulty, errors.Join(err, ioError("close", c.path(), h.release()))
	}
	l.chunks = append(l.chunks, c)
	if c.complete {
		l.retire(c, h)
		return false, nil
	}
	c.h, l.active = h, c
	if (newest || faulty) && !c.ends {
		return faulty, nil
	}
	// The process crashed between the last entry and the positions table.
	return faulty, l.complete()
}

// inspect reads an uncommitted chunk and repairs the possible damage of a crash: an
// incomplete entry, positions table or header. keep reports whether the chunk belongs to
// the log; otherwise its file was removed or renamed. faulty reports that the log ends in
// this chunk because of a fault.
func (l *Log) inspect(c *chunk, h *handle, size int64, newest bool) (keep, faulty bool, err error) {
	// The header is ignored here, because it may be damaged.
	s := newScanner(h.file, size, c.start)
	fault, err := l.collect(c, s)
	if err != nil {
		return false, false, err
	}
	tableAt, table, err := readTable(h.file, size)
	c.complete = err == nil && tableAt == s.Offset() && slices.Equal(table, c.positions)
	if c.complete {
		fault = nil
	}
	switch empty := len(c.positions) == 0; {
	case c.start <= l.committed && c.end <= l.committed:
		return false, false, l.setAside(c)
	case empty && newest:
		l.warn("removed a ledger chunk without entries", c.path())
		if err := l.fs.Remove(c.path()); err != nil {
			return false, false, ioError("remove", c.path(), err)
		}
		return false, false, nil
	case empty && l.cfg.Recover:
		return false, true, l.setAside(c)
	case c.start <= l.end():
		return false, false, &CorruptError{File: c.path(), SeqNo: c.start, Reason: "overlaps " + l.chunks[len(l.chunks)-1].path(), Hint: hintAside}
	case c.start > max(l.end(), l.cfg.After)+1 && len(l.chunks) > 0 && l.cfg.Recover:
		l.warn(missingBefore(c, max(l.end(), l.cfg.After)), c.path())
		return false, true, l.setAside(c)
	case c.start > max(l.end(), l.cfg.After)+1 && (len(l.chunks) > 0 || l.cfg.After > 0):
		return false, false, &CorruptError{File: c.path(), SeqNo: c.start, Reason: missingBefore(c, max(l.end(), l.cfg.After)), Hint: hintAside}
	case fault != nil && !newest && !l.cfg.Recover:
		e := fault.in(c.path(), 0)
		e.Hint = hintAside
		return false, false, e
	}
	if !c.complete {
		if fault != nil {
			l.log.LogAttrs(context.Background(), slog.LevelWarn, "removed an incomplete entry at the end of a ledger chunk",
				slog.String("file", c.path()), slog.Int64("offset", s.Offset()), slog.Int64("bytes", size-s.Offset()), slog.String("err", fault.Reason))
		}
		// This is also necessary for undamaged entries, because the header may point to a
		// missing table.
		return true, fault != nil, l.reopen(h.file, c.path(), s.Offset(), true)
	}
	return true, false, l.pointToTable(h.file, c.path(), s.Offset())
}

// writeAgain writes the content of a file after its header once more, syncs the file, and
// returns its size. If a sync fails, Linux reports the error once and then treats the
// cached pages as written. A later process would read these pages, but none of its syncs
// would store them. Writing them again solves this. It must happen before the entries are
// used, because the system can drop the pages at any time, and then the old content on disk
// is read.
//
// Only chunks without a committed name need this. A chunk gets that name after every sync
// of it has succeeded. Open reads the whole file anyway.
func (l *Log) writeAgain(f File, path string) (size int64, err error) {
	if size, err = f.Size(); err != nil {
		return 0, ioError("stat", path, err)
	}
	buf := make([]byte, min(writeMax, max(size-chunkHeader, 0)))
	for at := int64(chunkHeader); at < size; {
		b := buf[:min(int64(len(buf)), size-at)]
		if err := readFull(f, b, at); err != nil {
			return 0, ioError("read", path, err)
		}
		if _, err := f.WriteAt(b, at); err != nil {
			return 0, ioError("write", path, err)
		}
		at += int64(len(b))
	}
	return size, ioError("sync", path, f.Sync())
}

// collect adds the valid entries to c. It returns the fault of the first invalid entry.
func (l *Log) collect(c *chunk, s *Scanner) (*CorruptError, error) {
	c.end = c.start - 1
	for {
		at := s.Offset()
		e, err := s.Next()
		var bad *CorruptError
		switch {
		case errors.Is(err, io.EOF):
			c.size = at
			return nil, nil
		case errors.As(err, &bad):
		case err != nil:
			return nil, ioError("read", c.path(), err)
		case at > offsetMax:
			bad = corrupt(at, e.TxID.SeqNo, "entry beyond 4 GiB")
		case l.cfg.Check != nil:
			if err := l.cfg.Check(e); err != nil {
				bad = corrupt(at, e.TxID.SeqNo, "%s", err)
			}
		}
		if bad != nil {
			s.off, c.size = at, at
			return bad, nil
		}
		c.positions = append(c.positions, uint32(at)) //nolint:gosec // at most offsetMax
		c.end = e.TxID.SeqNo
		c.ends = e.Flags&FlagForceChunkAfter != 0
	}
}

// setAside renames a file so that it is ignored from now on.
func (l *Log) setAside(c *chunk) error {
	path := c.path()
	n := c.name
	n.Ignored = true
	l.warn("renamed a ledger chunk so that it is ignored", path)
	return ioError("rename", path, l.fs.Rename(path, filepath.Join(c.dir, n.String())))
}

func (l *Log) warn(msg, file string) {
	l.log.LogAttrs(context.Background(), slog.LevelWarn, msg, slog.String("file", file))
}

// hintAside is the advice for damage that a crash cannot cause.
const hintAside = "restore the directory from a copy; or, to continue without them, move this file and all later uncommitted chunks out of the directory"
