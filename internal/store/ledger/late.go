package ledger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"time"

	"synod"
)

// lookEvery is the shortest time between two searches of the read-only directories for
// chunks that operators have added since the start.
const lookEvery = 250 * time.Millisecond

// late has the committed chunks that appeared in the read-only directories after Open. Only
// readers use them, for entries that the log lacks. First does not change, and the writer
// does not use them.
type late struct {
	chunks []*chunk  // ascending by start; guarded by Log.mu
	looked time.Time // guarded by Log.mu
	said   string    // last logged reason why a chunk cannot be read; guarded by Log.mu
}

// missing searches for the chunk of an entry that the log lacks, as CCF does (CCF:
// src/host/ledger.h). It returns nil if there is none.
func (l *Log) missing(seqno synod.SeqNo) *chunk {
	if len(l.cfg.ReadOnlyDirs) == 0 {
		return nil
	}
	l.mu.Lock()
	c := l.late.find(seqno)
	look := c == nil && seqno < l.last && time.Since(l.late.looked) >= lookEvery
	if look {
		l.late.looked = time.Now()
	}
	l.mu.Unlock()
	if !look {
		return c
	}
	found := l.look()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.late.chunks = found
	return l.late.find(seqno)
}

// notWhole returns ErrNotFound for a late chunk that cannot be read yet, because it is
// still being copied or was replaced. The reason is logged once.
func (l *Log) notWhole(c *chunk, err error) error {
	if !errors.Is(err, ErrMalformed) && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l.mu.Lock()
	again := l.late.said == err.Error()
	l.late.said = err.Error()
	l.mu.Unlock()
	if !again {
		l.log.LogAttrs(context.Background(), slog.LevelWarn, "cannot read a ledger file in a read-only directory yet", slog.String("err", err.Error()))
	}
	return fmt.Errorf("%s: %w", c.name, ErrNotFound)
}

// look lists the chunks in the read-only directories that the log lacks. If several
// overlap, it lists the one that begins first. It skips directories that cannot be read.
func (l *Log) look() []*chunk {
	var found []*chunk
	for _, dir := range l.cfg.ReadOnlyDirs {
		names, err := l.fs.ReadDir(dir)
		if err != nil {
			l.warn("cannot read a read-only ledger directory", dir)
			continue
		}
		for _, s := range names {
			if n, ok := ParseName(s); ok && n.Committed && !n.Recovery && !n.Ignored {
				found = append(found, committedChunk(dir, n))
			}
		}
	}
	slices.SortStableFunc(found, l.preferred)
	l.mu.RLock()
	defer l.mu.RUnlock()
	kept := found[:0]
	for _, c := range found {
		switch {
		case len(kept) > 0 && c.start <= kept[len(kept)-1].end:
		case l.covers(c.start) || l.covers(c.end):
		default:
			if known := l.late.find(c.start); known != nil && known.name == c.name {
				c = known // keeps the file in the cache
			}
			kept = append(kept, c)
		}
	}
	return kept
}

// covers reports whether a chunk of the log has this entry. The caller holds mu.
func (l *Log) covers(seqno synod.SeqNo) bool {
	_, found := slices.BinarySearchFunc(l.chunks, seqno, holds)
	return found
}

func (k *late) find(seqno synod.SeqNo) *chunk {
	i, found := slices.BinarySearchFunc(k.chunks, seqno, holds)
	if !found {
		return nil
	}
	return k.chunks[i]
}

// holds compares a chunk with an entry, for a binary search.
func holds(c *chunk, seqno synod.SeqNo) int {
	switch {
	case c.end < seqno:
		return -1
	case c.start > seqno:
		return 1
	}
	return 0
}

// CommittedChunks returns the names of the committed chunks in the log's directories, in
// order. It includes chunks that were added to the read-only directories after the log was
// opened.
func (l *Log) CommittedChunks() []Name { return l.CommittedChunksFrom(0, math.MaxInt) }

// CommittedChunksFrom is CommittedChunks for the first chunks with entries from an entry on, at most limit of them. It
// does not visit the others.
func (l *Log) CommittedChunksFrom(from synod.SeqNo, limit int) []Name {
	l.missing(0) // searches again, if lookEvery has passed
	l.mu.RLock()
	defer l.mu.RUnlock()
	names := append(committedFrom(l.chunks, from, limit), committedFrom(l.late.chunks, from, limit)...)
	slices.SortFunc(names, func(a, b Name) int { return cmp.Compare(a.Start, b.Start) })
	names = slices.Compact(names)
	return names[:min(len(names), limit)]
}

func committedFrom(chunks []*chunk, from synod.SeqNo, limit int) (names []Name) {
	first, _ := slices.BinarySearchFunc(chunks, from, holds)
	for _, c := range chunks[first:] {
		if len(names) == limit {
			break
		}
		if c.name.Committed {
			names = append(names, c.name)
		}
	}
	return names
}

// EndOfChunk returns the last entry that the chunk with an entry has so far, whatever its name, or 0 if no chunk has the entry.
func (l *Log) EndOfChunk(seqno synod.SeqNo) synod.SeqNo {
	l.missing(0) // searches again, if lookEvery has passed
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, chunks := range [][]*chunk{l.chunks, l.late.chunks} {
		if i, found := slices.BinarySearchFunc(chunks, seqno, holds); found {
			return chunks[i].end
		}
	}
	return 0
}

// CommittedChunk returns the name of the committed chunk with an entry. It does not list all chunks,
// so it suits callers that ask for one after the other.
func (l *Log) CommittedChunk(seqno synod.SeqNo) (Name, bool) {
	var name Name
	l.mu.RLock()
	if i, found := slices.BinarySearchFunc(l.chunks, seqno, holds); found {
		name = l.chunks[i].name
	}
	l.mu.RUnlock()
	if name == (Name{}) {
		if c := l.missing(seqno); c != nil {
			name = c.name
		}
	}
	return name, name.Committed
}

// committedIn returns the directories that can have a committed chunk.
func (l *Log) committedIn(name Name) []string {
	dirs := append([]string{l.cfg.Dir}, l.cfg.ReadOnlyDirs...)
	l.mu.RLock()
	defer l.mu.RUnlock()
	if i, found := slices.BinarySearchFunc(l.chunks, name.Start, holds); found && !slices.Contains(dirs, l.chunks[i].dir) {
		dirs = append(dirs, l.chunks[i].dir) // a directory that Skip has made
	}
	return dirs
}

// OpenCommitted opens the file of a committed chunk for reading, and returns its size in
// bytes. The caller closes the file. The error is ErrNotFound if no directory has the file.
func (l *Log) OpenCommitted(name Name) (File, int64, error) {
	if !name.Committed || name.Recovery || name.Ignored {
		return nil, 0, ErrNotFound
	}
	for _, dir := range l.committedIn(name) {
		path := filepath.Join(dir, name.String())
		f, err := l.fs.Open(path, false)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, 0, ioError("open", path, err)
		}
		size, err := f.Size()
		if err != nil {
			return nil, 0, errors.Join(ioError("stat", path, err), f.Close())
		}
		return f, size, nil
	}
	return nil, 0, ErrNotFound
}
