package ledger

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"synod"
)

// Sweep completes a Prune. It removes the files beside the log that may have dropped entries up to upTo: those that
// a Skip, a recovery or Open has set aside, unfinished ones, and whole files that somebody has put back.
//
// It returns the paths of all files that still have such an entry, or cannot be read. These are the log's own files
// that are not pruned yet, files in read-only and unknown directories, and files with the only copy of an entry that
// is kept or is after upTo. After an error, the list may lack some files.
func (l *Log) Sweep(upTo synod.SeqNo) (left []string, err error) {
	l.replacing.Lock()
	defer l.replacing.Unlock()
	if l.isClosed() {
		return nil, ErrClosed
	}
	subdirs, err := l.fs.Subdirs(l.cfg.Dir)
	if err != nil {
		return nil, ioError("read directory", l.cfg.Dir, err)
	}
	s := sweep{log: l, upTo: upTo}
	// Reunite moves files into the main directory, so that is listed after the others.
	for _, name := range subdirs {
		dir := filepath.Join(l.cfg.Dir, name)
		switch {
		case l.isReadOnly(dir):
		case name == PruningDir:
			s.dir(dir, s.unfinished)
		case name == IncomingDir:
			s.dir(dir, s.incoming)
		case strings.HasPrefix(name, BeforePrefix):
			s.dir(dir, s.leftover)
		default:
			s.dir(dir, s.foreign)
		}
	}
	s.dir(l.cfg.Dir, s.leftover)
	for _, dir := range l.cfg.ReadOnlyDirs {
		s.dir(dir, s.foreign)
	}
	slices.Sort(s.left)
	return slices.Compact(s.left), s.err
}

func (l *Log) isReadOnly(dir string) bool {
	return slices.ContainsFunc(l.cfg.ReadOnlyDirs, func(other string) bool { return filepath.Clean(other) == dir })
}

// sweep is one run of Sweep.
type sweep struct {
	log  *Log
	upTo synod.SeqNo
	left []string
	err  error
}

// verdict says what became of a file.
type verdict int

const (
	harmless verdict = iota // it has no dropped entry
	removed
	remains
)

// dir passes the files of a directory to handle.
func (s *sweep) dir(dir string, handle func(path string) verdict) {
	names, err := s.log.fs.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	// A volume's lost+found is closed to the node, and has nothing that the node wrote.
	if errors.Is(err, fs.ErrPermission) && filepath.Base(dir) == "lost+found" {
		return
	}
	if err != nil {
		s.err = errors.Join(s.err, ioError("read directory", dir, err))
		return
	}
	changed := false
	for _, name := range names {
		path := filepath.Join(dir, name)
		switch handle(path) {
		case removed:
			changed = true
		case remains:
			s.left = append(s.left, path)
		case harmless:
		}
	}
	if changed {
		s.err = errors.Join(s.err, ioError("sync", dir, s.log.fs.SyncDir(dir)))
	}
}

// suspect returns a file's name, and whether that allows for a dropped entry.
func (s *sweep) suspect(path string) (Name, bool) {
	name, ok := ParseName(filepath.Base(path))
	if prefix, isPrefix := ParsePrefixName(filepath.Base(path)); isPrefix {
		name, ok = Name{Start: prefix.Start, End: prefix.End}, true
	}
	isPruned := name.Pruned != 0 && name.PrunedTo(s.upTo) == name
	return name, ok && name.Start <= s.upTo && !isPruned
}

func (s *sweep) remove(path string) verdict {
	if err := s.log.fs.Remove(path); err != nil {
		s.err = errors.Join(s.err, ioError("remove", path, err))
		return remains
	}
	return removed
}

// unfinished handles the file of a Prune that a crash has ended.
func (s *sweep) unfinished(path string) verdict {
	if filepath.Base(path) != unfinishedName {
		return s.foreign(path)
	}
	return s.remove(path)
}

// incoming handles a part of another node's file.
func (s *sweep) incoming(path string) verdict {
	if _, suspect := s.suspect(path); !suspect {
		return harmless
	}
	if s.log.receiving.Load() > 0 {
		return remains
	}
	return s.remove(path)
}

// foreign handles a file that must not be removed.
func (s *sweep) foreign(path string) verdict {
	name, suspect := s.suspect(path)
	if !suspect {
		return harmless
	}
	hasDropped := false
	err := s.log.eachInFile(path, name, func(e *Entry) bool {
		hasDropped = s.drops(e)
		return !hasDropped && e.TxID.SeqNo < s.upTo
	})
	if err != nil || hasDropped {
		return remains
	}
	return harmless
}

func (s *sweep) drops(e *Entry) bool { return e.TxID.SeqNo <= s.upTo && !e.Pruned && !e.Kept() }

// leftover removes a file if the log has all its entries that must stay.
func (s *sweep) leftover(path string) verdict {
	l := s.log
	name, suspect := s.suspect(path)
	if !suspect {
		return harmless
	}
	if l.uses(path) {
		return s.foreign(path)
	}
	l.Forget() // an open file hides that it was deleted or replaced
	isCopy := true
	var staying Gap
	err := l.eachInFile(path, name, func(e *Entry) bool {
		if e.Pruned || s.drops(e) {
			return true
		}
		if staying.First == 0 {
			staying.First = e.TxID.SeqNo
		}
		staying.Last = e.TxID.SeqNo
		isCopy = l.hasCommitted(e)
		return isCopy
	})
	if err != nil || !isCopy {
		return s.foreign(path)
	}
	// A failed Prune leaves the new file's name unsynced.
	if err := l.fs.SyncDir(l.cfg.Dir); err != nil {
		s.err = errors.Join(s.err, ioError("sync", l.cfg.Dir, err))
		return remains
	}
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if l.writable() != nil || l.uses(path) || !l.hasInMain(staying) {
		return remains
	}
	return s.remove(path)
}

// hasCommitted reports whether the log has an entry, byte for byte, and cannot lose it.
func (l *Log) hasCommitted(e *Entry) bool {
	seqno := e.TxID.SeqNo
	if seqno > l.Committed() {
		return false
	}
	own, err := l.Read(seqno, seqno, 0)
	return err == nil && bytes.Equal(own[0], e.Raw)
}

// hasInMain reports whether the files with a range of entries are in the main directory under their own names. Read
// also finds entries elsewhere, and so perhaps in the very file that is to be removed. The caller holds wmu.
func (l *Log) hasInMain(entries Gap) bool {
	for next := entries.First; next != 0 && next <= entries.Last; {
		i, found := slices.BinarySearchFunc(l.chunks, next, holds)
		if !found || l.chunks[i].dir != l.cfg.Dir {
			return false
		}
		f, err := l.fs.Open(l.chunks[i].path(), false)
		if err != nil {
			return false
		}
		_ = f.Close() // it was not used
		next = l.chunks[i].end + 1
	}
	return true
}

// eachInFile passes the entries of a file to fn, until that returns false. fn must not keep them.
func (l *Log) eachInFile(path string, name Name, fn func(*Entry) bool) error {
	f, err := l.fs.Open(path, false)
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it was only read
	size, err := f.Size()
	if err != nil || size <= chunkHeader {
		return err
	}
	s, err := NewScannerByName(f, size, name)
	if err != nil {
		return err
	}
	var e Entry
	for {
		_, err := s.NextInto(&e)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil || !fn(&e) {
			return err
		}
	}
}
