package ledger

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"

	"synod"
	"synod/internal/base/shortage"
)

// DefaultCacheFiles is the number of completed chunks whose files stay open for reading.
// CCF keeps five. Each file costs a descriptor.
const DefaultCacheFiles = 8

// Config has the settings of a Log. Only Dir is required.
type Config struct {
	Dir          string   // the main directory; created if missing
	ReadOnlyDirs []string // further directories with committed chunks; must exist
	FS           FS       // the file system; nil means Disk()
	Log          *slog.Logger

	// After is the seqno of the snapshot that the node starts from. Entries up to it count as
	// committed. If the log ends before it, the log resumes after it.
	After synod.SeqNo
	// Check is called at the start for each entry of the uncommitted chunks, for example to
	// check its tag. If it returns an error, the log drops this entry and all later ones.
	// Without Check, only the format is checked, because an entry has no checksum of its
	// own.
	Check func(*Entry) error
	// Recover lets the log end at the first fault or missing entry in any uncommitted
	// chunk. Later chunks are renamed so that they are ignored. Without Recover, only the
	// newest chunk may end with a fault.
	Recover bool
	// CacheFiles is the number of files that stay open; 0 means DefaultCacheFiles.
	CacheFiles int
}

// Log is the ledger of one node. It presents the chunks in its directories as one sequence
// of entries.
type Log struct {
	cfg   Config
	fs    FS
	log   *slog.Logger
	cache *cache
	lock  io.Closer // lock of the main directory

	// replacing is held while a committed file is replaced or a leftover is removed. Take it before wmu.
	replacing sync.Mutex
	receiving atomic.Int32 // number of open Incoming files

	// These fields belong to the writer, who holds wmu.
	wmu      sync.Mutex
	active   *chunk // the incomplete chunk, always the newest; nil if none
	lastView synod.View
	buf      []byte
	failed   error // the reason to refuse every further write
	recovery bool  // chunks that begin after recovers get names with .recovery
	recovers synod.SeqNo

	// These fields are guarded by mu. Only the writer changes them.
	mu        sync.RWMutex
	chunks    []*chunk // ascending and disjoint
	first     synod.SeqNo
	last      synod.SeqNo
	committed synod.SeqNo
	pruned    synod.SeqNo // see PrunedTo
	epoch     uint64      // number of truncations
	closed    bool
	late      late // used and changed only by readers

	suspects map[synod.SeqNo]bool // guarded by mu; see Suspect
}

// chunk is one file. Except for start, its fields are guarded by Log.mu and changed only by
// the writer.
type chunk struct {
	dir   string
	name  Name
	start synod.SeqNo
	end   synod.SeqNo // last entry

	// These fields are for chunks that are not committed.
	aside     bool // moved by a Skip: its name no longer changes
	complete  bool
	ends      bool     // the last entry ends the chunk; set by Open
	size      int64    // end of the entries
	positions []uint32 // elements never change; a truncation makes a new slice
	h         *handle  // open for writing; nil unless active
}

func committedChunk(dir string, name Name) *chunk {
	return &chunk{dir: dir, name: name, start: name.Start, end: name.End, complete: true}
}

func (c *chunk) path() string { return filepath.Join(c.dir, c.name.String()) }

// First returns the oldest entry after which no entry is missing or dropped, or Last()+1 if there is
// none. The log can be replayed from there.
func (l *Log) First() synod.SeqNo {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return max(l.first, l.pruned+1)
}

// Last returns the newest entry on disk. If there is none, it returns Config.After.
func (l *Log) Last() synod.SeqNo {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.last
}

// Committed returns the seqno of the last committed entry. Entries up to it cannot be
// removed.
func (l *Log) Committed() synod.SeqNo {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.committed
}

// Close closes the files. It waits for the writer. Running reads finish normally.
func (l *Log) Close() error {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	l.mu.Lock()
	closed := l.closed
	l.closed = true
	l.mu.Unlock()
	if closed {
		return nil
	}
	l.cache.close()
	if l.active != nil {
		err := l.active.h.release()
		return ioError("close", l.active.path(), errors.Join(err, l.lock.Close()))
	}
	return ioError("close", l.cfg.Dir, l.lock.Close())
}

// Usable reports whether the log accepts writes. After Close it does not, nor after a
// failed write that leaves the content of the disk unknown.
func (l *Log) Usable() bool {
	l.wmu.Lock()
	defer l.wmu.Unlock()
	return l.writable() == nil
}

// writable returns the reason if the log cannot be written to. Only the writer calls it.
func (l *Log) writable() error {
	if l.closed {
		return ErrClosed
	}
	return l.failed
}

// syncDir syncs a directory for the writer, which cannot go on after a failed sync. If no descriptor is free
// to open the main directory, it uses the one that holds the lock.
func (l *Log) syncDir(dir string) error {
	err := l.fs.SyncDir(dir)
	locked, ok := l.lock.(interface{ Sync() error })
	if ok && dir == l.cfg.Dir && errors.Is(shortage.Cause(err), shortage.ErrFiles) {
		return locked.Sync()
	}
	return err
}

// fail makes the log refuse all further writes. It returns the error.
func (l *Log) fail(op, file string, err error) error {
	l.failed = ioError(op, file, err)
	return l.failed
}

// handle is an open file with its positions. The last release closes it.
type handle struct {
	file      File
	path      string
	positions []uint32     // positions of a completed chunk; nil if they are only in the file
	end       int64        // end of the entries
	pruned    *prunedTable // nil for a whole file
	refs      atomic.Int32
}

func newHandle(f File, path string) *handle {
	h := &handle{file: f, path: path}
	h.refs.Store(1)
	return h
}

// acquire adds a reference. The caller must already have one.
func (h *handle) acquire() *handle {
	h.refs.Add(1)
	return h
}

func (h *handle) release() error {
	if h.refs.Add(-1) == 0 {
		return h.file.Close()
	}
	return nil
}

// cache has the files of the recently read completed chunks. It is safe for concurrent use.
type cache struct {
	mu    sync.Mutex
	max   int
	files []cached // most recently used last
}

type cached struct {
	c *chunk
	h *handle
}

// get returns a handle that the caller must release, or nil.
func (k *cache) get(c *chunk) *handle {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i, f := range k.files {
		if f.c == c {
			copy(k.files[i:], k.files[i+1:])
			k.files[len(k.files)-1] = f
			return f.h.acquire()
		}
	}
	return nil
}

// put takes over the caller's reference, and replaces an older handle of the same chunk.
func (k *cache) put(c *chunk, h *handle) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := len(k.files) - 1; i >= 0; i-- {
		if k.files[i].c == c {
			k.discard(i)
		}
	}
	if len(k.files) >= k.max {
		k.discard(0)
	}
	k.files = append(k.files, cached{c, h})
}

func (k *cache) drop(c *chunk) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := len(k.files) - 1; i >= 0; i-- {
		if k.files[i].c == c {
			k.discard(i)
		}
	}
}

func (k *cache) discard(i int) {
	_ = k.files[i].h.release() // no write since the last sync
	k.files = append(k.files[:i], k.files[i+1:]...)
}

func (k *cache) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for len(k.files) > 0 {
		k.discard(len(k.files) - 1)
	}
}
