package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"synod"
)

// IncomingDir is the directory in the main directory for the chunk that is being received. The
// ledger directory itself has no incomplete file and, if the newest missing chunk is received
// first, no gap. CCF's tools cannot read a directory with either of them.
const IncomingDir = "incoming"

// Incoming is a committed chunk that this node receives from another one. It belongs to one
// goroutine. Call Keep, Close or Discard at the end.
type Incoming struct {
	File
	log  *Log
	name Name
	path string
}

// Missing returns the newest entries that no directory has, although the log has later ones: from
// is the first and to the last of them. Both are 0 if the log is complete from entry 1 on.
// Missing also finds chunks that were added to the read-only directories after Open.
func (l *Log) Missing() (from, to synod.SeqNo) {
	l.missing(0) // searches again, if lookEvery has passed
	l.mu.RLock()
	defer l.mu.RUnlock()
	if to = l.oldest() - 1; to == 0 {
		return 0, 0
	}
	from = 1
	for _, list := range [][]*chunk{l.chunks, l.late.chunks} {
		for _, c := range list {
			if c.end < to && !c.aside {
				from = max(from, c.end+1)
			}
		}
	}
	return from, to
}

// Oldest returns the oldest entry after which no entry is missing. Unlike First, it counts pruned files,
// and the chunks that were added to the read-only directories after Open.
func (l *Log) Oldest() synod.SeqNo {
	l.mu.RLock()
	first := l.first
	l.mu.RUnlock()
	if first > 1 {
		l.missing(0) // searches again, if lookEvery has passed
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.oldest()
}

// oldest is Oldest. The caller holds mu.
func (l *Log) oldest() synod.SeqNo {
	first := l.first
	for first > 1 {
		c := l.late.find(first - 1)
		if i, found := slices.BinarySearchFunc(l.chunks, first-1, holds); found && !l.chunks[i].aside {
			c = l.chunks[i]
		}
		if c == nil {
			break
		}
		first = c.start
	}
	return first
}

// Receive opens the file for a committed chunk that the log lacks, or whose file is damaged. The
// file has a temporary name and the content of an earlier attempt, if there was one. Receive
// removes the files of earlier attempts for other chunks. The error wraps ErrOverlap if the log has
// some of the entries in another chunk.
func (l *Log) Receive(name Name) (*Incoming, error) {
	if !name.Committed || name.Recovery || name.Ignored {
		return nil, fmt.Errorf("%s is not the name of a committed chunk", name)
	}
	if err := l.lacks(name); err != nil {
		return nil, err
	}
	dir := filepath.Join(l.cfg.Dir, IncomingDir)
	if err := l.fs.MkdirAll(dir); err != nil {
		return nil, ioError("mkdir", dir, err)
	}
	names, err := l.fs.ReadDir(dir)
	if err != nil {
		return nil, ioError("read directory", dir, err)
	}
	path := filepath.Join(dir, name.String())
	for _, s := range names {
		if other := filepath.Join(dir, s); other != path {
			if err := l.fs.Remove(other); err != nil {
				return nil, ioError("remove", other, err)
			}
		}
	}
	open := l.fs.Create
	if slices.Contains(names, name.String()) {
		open = func(path string) (File, error) { return l.fs.Open(path, true) }
	}
	f, err := open(path)
	if err != nil {
		return nil, ioError("open", path, err)
	}
	l.receiving.Add(1)
	return &Incoming{File: f, log: l, name: name, path: path}, nil
}

// ErrOverlap means that a chunk has entries that the log already has in another chunk.
var ErrOverlap = errors.New("overlaps with a ledger file of this node")

// lacks returns an error if a chunk overlaps with another one of the log. The same range is no overlap, however
// far each is pruned.
func (l *Log) lacks(name Name) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if name.End > l.committed {
		return fmt.Errorf("%s %w", name, ErrOverlap)
	}
	for _, c := range l.chunks {
		if !c.aside && c.start <= name.End && name.Start <= c.end && c.name.Whole() != name.Whole() {
			return fmt.Errorf("%s %w: %s", name, ErrOverlap, c.path())
		}
	}
	return nil
}

// WriteAt implements io.WriterAt.
func (in *Incoming) WriteAt(p []byte, off int64) (int, error) {
	n, err := in.File.WriteAt(p, off)
	return n, ioError("write", in.path, err)
}

// Sync makes the content so far survive a crash.
func (in *Incoming) Sync() error { return ioError("sync", in.path, in.File.Sync()) }

// Keep adds the chunk to the log. The caller has verified its content. When Keep returns nil, the
// chunk is on disk under its final name, and readable. The log's file with this range is
// replaced. After an error, the caller must still call Close or Discard.
func (in *Incoming) Keep() error {
	l := in.log
	l.replacing.Lock()
	defer l.replacing.Unlock()
	if err := l.lacks(in.name); err != nil {
		return err
	}
	if err := in.Sync(); err != nil {
		return err
	}
	if err := l.fs.Rename(in.path, filepath.Join(l.cfg.Dir, in.name.String())); err != nil {
		return ioError("rename", in.path, err)
	}
	in.path = ""
	if err := l.fs.SyncDir(l.cfg.Dir); err != nil {
		return ioError("sync", l.cfg.Dir, err)
	}
	old, _ := l.CommittedChunk(in.name.Start)
	l.wmu.Lock()
	l.adopt(committedChunk(l.cfg.Dir, in.name))
	l.wmu.Unlock()
	if old != in.name && old.Whole() == in.name.Whole() { // else the next Open could prefer the damaged file
		if err := l.removeReplaced(filepath.Join(l.cfg.Dir, old.String())); err != nil {
			return err
		}
	}
	return in.Close()
}

// adopt adds a committed chunk that is older than the log. It replaces a chunk with the same
// entries, and those that a Skip has moved. The caller holds wmu.
func (l *Log) adopt(c *chunk) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pruned = max(l.pruned, c.name.Pruned)
	l.late.chunks = slices.DeleteFunc(slices.Clone(l.late.chunks), func(other *chunk) bool {
		isSame := other.start == c.start && other.end == c.end
		if isSame {
			l.cache.drop(other)
		}
		return isSame
	})
	kept := make([]*chunk, 0, len(l.chunks)+1)
	for _, other := range l.chunks {
		if other.start >= c.start && other.end <= c.end {
			l.epoch++ // running reads start again
			l.cache.drop(other)
			continue
		}
		kept = append(kept, other)
	}
	i, _ := slices.BinarySearchFunc(kept, c.start, holds)
	l.chunks = slices.Insert(kept, i, c)
	for ; i >= 0 && l.chunks[i].end+1 == l.first && !l.chunks[i].aside; i-- {
		l.first = l.chunks[i].start
	}
}

// Reunite moves the committed chunks that a Skip has moved aside back into the main directory. Call
// it when no entry is missing between them and the log, because CCF's tools cannot read a directory
// with a gap. The newest chunk is moved first, so that there is none after a crash either.
func (l *Log) Reunite() error {
	for {
		moved, err := l.moveBack()
		if err != nil || !moved {
			return err
		}
		if err := l.fs.SyncDir(l.cfg.Dir); err != nil { // without a lock, so that writes do not wait
			return ioError("sync", l.cfg.Dir, err)
		}
	}
}

// moveBack moves the newest chunk that was moved aside, if there is one.
func (l *Log) moveBack() (moved bool, err error) {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	l.mu.Lock() // a reader finds the file in one of the two directories
	defer l.mu.Unlock()
	for _, c := range slices.Backward(l.chunks) {
		if c.aside || c.dir == l.cfg.Dir || slices.Contains(l.cfg.ReadOnlyDirs, c.dir) {
			continue
		}
		if err := l.fs.Rename(c.path(), filepath.Join(l.cfg.Dir, c.name.String())); err != nil {
			return false, ioError("rename", c.path(), err)
		}
		c.dir = l.cfg.Dir
		l.epoch++ // running reads start again
		return true, nil
	}
	return false, nil
}

// Close closes the file. Unless Keep succeeded, the next Receive of the chunk continues with its
// content. It is safe to call Close several times.
func (in *Incoming) Close() error {
	if in.File == nil {
		return nil
	}
	f := in.File
	in.File = nil
	in.log.receiving.Add(-1)
	return ioError("close", in.name.String(), f.Close())
}

// Discard closes and removes the file, unless Keep succeeded.
func (in *Incoming) Discard() error {
	err := in.Close()
	if in.path != "" {
		err = errors.Join(err, ioError("remove", in.path, in.log.fs.Remove(in.path)))
		in.path = ""
	}
	return err
}

// EndReceiving removes what earlier attempts to receive chunks have left.
func (l *Log) EndReceiving() error {
	dir := filepath.Join(l.cfg.Dir, IncomingDir)
	names, err := l.fs.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, s := range names {
		err = errors.Join(err, l.fs.Remove(filepath.Join(dir, s)))
	}
	if err != nil {
		return ioError("remove", dir, err)
	}
	_ = l.fs.Remove(dir) // it stays if someone has put a directory there
	return nil
}
