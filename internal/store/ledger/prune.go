package ledger

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"synod"
)

// PruningDir is the directory in the main directory for the pruned file that is being written.
const PruningDir = "pruning"

// unfinishedName is that file's name. It is no name of a chunk, so that no reader takes it for one.
const unfinishedName = "unfinished"

// PrunedTo returns the highest seqno up to which a file of the log is pruned, or 0. Earlier files may still be whole.
func (l *Log) PrunedTo() synod.SeqNo {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.pruned
}

// Prune drops the entries up to upTo that are not kept from the committed files. This cannot be
// undone: the caller must have a snapshot at or after upTo. Appends and reads go on meanwhile. After a crash, each
// range is on disk in its old file, its new file or both.
//
// A file in a read-only directory stays, and the main directory gets its pruned copy. Its owner can then remove it,
// although it had the only copy of the entries that are kept.
//
// If a file cannot be pruned, Prune goes on with the others, and then returns the error. Sweep reports what is left.
func (l *Log) Prune(ctx context.Context, upTo synod.SeqNo) error {
	var first error
	failed := 0
	l.missing(0) // searches the read-only directories again
	for _, name := range l.prunable(upTo) {
		err := l.pruneFile(ctx, name, upTo)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if errors.Is(err, ErrClosed) {
			return err
		}
		if err != nil && first == nil {
			first = fmt.Errorf("prune %s: %w", name, err)
		}
		if err != nil {
			failed++
		}
	}
	if failed > 1 {
		return fmt.Errorf("%w (%d more files were not pruned)", first, failed-1)
	}
	return first
}

// Prunable reports whether Prune has a file to rewrite.
func (l *Log) Prunable(upTo synod.SeqNo) bool { return len(l.prunable(upTo)) > 0 }

// prunable returns the files that Prune has to rewrite, oldest first.
func (l *Log) prunable(upTo synod.SeqNo) (names []Name) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, list := range [][]*chunk{l.late.chunks, l.chunks} {
		for _, c := range list {
			if c.start > upTo {
				break
			}
			if c.name.Committed && !c.name.Recovery && c.name.PrunedTo(upTo) != c.name && l.reads(c.name) {
				names = append(names, c.name)
			}
		}
	}
	return names
}

// reads reports whether the log reads a file with this name, in its main directory or in a read-only one. The caller holds mu.
func (l *Log) reads(name Name) bool {
	c := l.late.find(name.Start)
	i, found := slices.BinarySearchFunc(l.chunks, name.Start, holds)
	if found {
		c = l.chunks[i]
	}
	return c != nil && c.name == name && (c.dir == l.cfg.Dir || !c.aside && slices.Contains(l.cfg.ReadOnlyDirs, c.dir))
}

// stillReads is reads for a caller without mu. The answer is final only if it holds wmu.
func (l *Log) stillReads(name Name) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.reads(name)
}

func (l *Log) pruneFile(ctx context.Context, name Name, upTo synod.SeqNo) error {
	l.replacing.Lock()
	defer l.replacing.Unlock()
	if l.isClosed() {
		return ErrClosed
	}
	old := filepath.Join(l.cfg.Dir, name.String())
	if !l.stillReads(name) {
		return nil // it was mended or moved meanwhile
	}
	if !l.uses(old) {
		err := l.lacks(name) // anybody may have put it into a read-only directory
		if err != nil {
			return err
		}
	}
	from, _, err := l.OpenCommitted(name)
	if errors.Is(err, ErrNotFound) {
		err = ioError("open", old, fs.ErrNotExist)
	}
	if err != nil {
		l.Suspect(name.Start)
		return err
	}
	defer from.Close() //nolint:errcheck // it was only read

	dir := filepath.Join(l.cfg.Dir, PruningDir)
	if err := l.fs.MkdirAll(dir); err != nil {
		return ioError("mkdir", dir, err)
	}
	defer l.removeUnfinished()
	unfinished := filepath.Join(dir, unfinishedName)
	err = l.writePruned(ctx, unfinished, from, name, upTo)
	if bad, ok := errors.AsType[*CorruptError](err); ok {
		l.Suspect(name.Start)
		bad = bad.in(old, 0)
		bad.Hint = hintRestore
		return bad
	}
	if err != nil {
		return err
	}
	installed, err := l.install(unfinished, name, name.PrunedTo(upTo))
	if err != nil || !installed {
		return err
	}
	return l.removeReplaced(old)
}

// writePruned makes a new file at path, and syncs it.
func (l *Log) writePruned(ctx context.Context, path string, from File, name Name, upTo synod.SeqNo) error {
	size, err := from.Size()
	if err != nil {
		return ioError("stat", name.String(), err)
	}
	if err := l.fs.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return ioError("remove", path, err)
	}
	to, err := l.fs.Create(path)
	if err != nil {
		return ioError("create", path, err)
	}
	err = WritePruned(ctx, io.NewOffsetWriter(to, 0), from, size, name, upTo)
	if err == nil {
		err = ioError("sync", path, to.Sync())
	}
	return errors.Join(err, ioError("close", path, to.Close()))
}

// removeUnfinished removes PruningDir. If that fails, Sweep reports the file. The caller holds replacing.
func (l *Log) removeUnfinished() {
	dir := filepath.Join(l.cfg.Dir, PruningDir)
	_ = l.fs.Remove(filepath.Join(dir, unfinishedName))
	_ = l.fs.Remove(dir)
}

// install gives a pruned file its name, and lets readers use it in the place of the file old. It does nothing if a
// Skip has moved that file during the copy.
func (l *Log) install(unfinished string, old, name Name) (installed bool, err error) {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if err := l.writable(); err != nil {
		return false, err
	}
	if !l.stillReads(old) {
		return false, nil
	}
	c := committedChunk(l.cfg.Dir, name)
	if err := l.fs.Rename(unfinished, c.path()); err != nil {
		return false, ioError("rename", unfinished, err)
	}
	l.adopt(c)
	return true, nil
}

// removeReplaced removes a file of the main directory, once the name of the file that replaces it is on disk.
func (l *Log) removeReplaced(path string) error {
	if err := l.fs.SyncDir(l.cfg.Dir); err != nil {
		return ioError("sync", l.cfg.Dir, err)
	}
	if err := l.fs.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return ioError("remove", path, err)
	}
	return ioError("sync", l.cfg.Dir, l.fs.SyncDir(l.cfg.Dir))
}

// uses reports whether a file is one of the log's chunks. The answer is final only for a caller that holds wmu, because
// the writer renames a file before it records the new name.
func (l *Log) uses(path string) bool {
	name, _ := ParseName(filepath.Base(path))
	l.mu.RLock()
	defer l.mu.RUnlock()
	i, found := slices.BinarySearchFunc(l.chunks, name.Start, holds)
	return found && l.chunks[i].path() == path
}

func (l *Log) isClosed() bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.closed
}
