package ledger

import (
	"cmp"
	"errors"
	"io"
	"path/filepath"
	"slices"

	"synod"
)

// BeginRecovery marks the entries after seqno as part of an unfinished recovery. Their
// chunks have names with .recovery until EndRecovery. If the recovery fails, it can start
// again from the earlier files (CCF: src/host/ledger.h).
func (l *Log) BeginRecovery(after synod.SeqNo) {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	l.recovery, l.recovers = true, after
}

// EndRecovery removes .recovery from the names of the recovered service's chunks, once the
// service is open. It renames the newest first: after a crash in between, this name tells
// Open to rename the others too.
func (l *Log) EndRecovery() error {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if err := l.writable(); err != nil {
		return err
	}
	l.recovery = false
	for _, c := range slices.Backward(l.chunks) {
		if !c.name.Recovery || c.aside {
			continue
		}
		name := c.name
		name.Recovery = false
		if err := l.fs.Rename(c.path(), filepath.Join(c.dir, name.String())); err != nil {
			return l.fail("rename", c.path(), err)
		}
		if err := l.syncDir(c.dir); err != nil {
			return l.fail("sync", c.dir, err)
		}
		l.mu.Lock()
		c.name = name
		l.mu.Unlock()
	}
	return nil
}

// finishRecovery completes an EndRecovery that a crash has interrupted. EndRecovery renames
// the newest chunk first. So the chunks that still have .recovery in their names lead,
// without missing entries, to a chunk with its final name.
//
// A failed recovery also leaves chunks with .recovery, perhaps next to files that were
// added later. finishRecovery must not rename these chunks. They differ in one of two ways:
// other files have the same entries, or the next chunk does not continue them.
//
// files are the names in the main directory. elsewhere has the names of the committed
// chunks in other directories. finishRecovery returns the new names in the main directory.
func (l *Log) finishRecovery(files []string, elsewhere []Name) ([]string, error) {
	files = slices.Clone(files)
	named, left, err := l.chunksOf(files)
	if err != nil || len(named) == 0 || len(left) == 0 {
		return files, err
	}
	for next := named[len(named)-1]; ; {
		// A chunk without entries would continue itself.
		i := slices.IndexFunc(named, func(e extent) bool { return e.end+1 == next.start && e.start < next.start })
		if i >= 0 {
			next = named[i]
			continue
		}
		follows := func(e extent) bool {
			overlaps := func(n Name) bool { return n.Start <= e.end && n.End >= e.start }
			return e.end+1 == next.start && e.lastView <= next.firstView &&
				!slices.ContainsFunc(named, func(o extent) bool { return overlaps(Name{Start: o.start, End: o.end}) }) &&
				!slices.ContainsFunc(elsewhere, overlaps)
		}
		i = slices.IndexFunc(left, follows)
		if i < 0 {
			return files, nil
		}
		e := left[i]
		path := filepath.Join(l.cfg.Dir, e.name.String())
		at := slices.Index(files, e.name.String())
		e.name.Recovery = false
		files[at] = e.name.String()
		if err := l.fs.Rename(path, filepath.Join(l.cfg.Dir, files[at])); err != nil {
			return nil, ioError("rename", path, err)
		}
		if err := l.syncDir(l.cfg.Dir); err != nil {
			return nil, ioError("sync", l.cfg.Dir, err)
		}
		left = slices.Delete(left, i, i+1)
		named, next = append(named, e), e
	}
}

// extent describes the entries in a file.
type extent struct {
	name                Name
	start, end          synod.SeqNo
	firstView, lastView synod.View
}

// chunksOf reads which entries the chunks in the main directory have. named are the chunks
// with final names, and left those with .recovery, both in order. Without chunks of the
// second kind, it reads nothing.
func (l *Log) chunksOf(files []string) (named, left []extent, err error) {
	var names []Name
	for _, s := range files {
		if n, ok := ParseName(s); ok && !n.Ignored {
			names = append(names, n)
		}
	}
	if !slices.ContainsFunc(names, func(n Name) bool { return n.Recovery }) {
		return nil, nil, nil
	}
	slices.SortFunc(names, func(a, b Name) int { return cmp.Compare(a.Start, b.Start) })
	for _, n := range names {
		e, err := l.extent(n)
		switch {
		case err != nil:
			return nil, nil, err
		case n.Recovery:
			left = append(left, e)
		default:
			named = append(named, e)
		}
	}
	return named, left, nil
}

func (l *Log) extent(n Name) (extent, error) {
	e := extent{name: n, start: n.Start, end: n.Start - 1}
	err := l.eachEntry(n, func(entry *Entry) error {
		if e.firstView == 0 {
			e.firstView = entry.TxID.View
		}
		e.end, e.lastView = entry.TxID.SeqNo, entry.TxID.View
		return nil
	})
	e.end = max(e.end, n.End)
	return e, err
}

// eachEntry calls fn with all readable entries of a file in the main directory. It returns
// disk errors and errors of fn.
func (l *Log) eachEntry(n Name, fn func(*Entry) error) error {
	path := filepath.Join(l.cfg.Dir, n.String())
	f, err := l.fs.Open(path, false)
	if err != nil {
		return ioError("open", path, err)
	}
	h := newHandle(f, path)
	defer h.release() //nolint:errcheck // it was only read
	size, err := f.Size()
	if err != nil {
		return ioError("stat", path, err)
	}
	s := newScanner(f, size, n.Start)
	if n.Pruned != 0 {
		s, err = NewScannerByName(f, size, n)
	}
	for err == nil {
		var entry *Entry
		entry, err = s.Next()
		if err != nil {
			break
		}
		if err := fn(entry); err != nil {
			return err
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, ErrMalformed) {
		return nil
	}
	return ioError("read", path, err)
}
