package kv

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"synod"
)

// The errors that callers can test for.
var (
	// ErrConflict is returned if a value that the transaction read has changed since. Run the
	// transaction again from a new Begin.
	ErrConflict = errors.New("transaction conflicts with a later write")
	// ErrCompacted is returned for a state that is older than the oldest kept state.
	ErrCompacted = errors.New("snapshot is already compacted")
	// ErrNotYet is returned for a sequence number after the newest transaction.
	ErrNotYet = errors.New("sequence number is not reached yet")
	// ErrMalformed is wrapped by every failure of DecodeDomain.
	ErrMalformed = errors.New("malformed map block")
)

// ConflictError is an ErrConflict that knows where the changed value is. Its text does not have
// the map's name, which can be private.
type ConflictError struct {
	Map  string
	cell uint32 // makes conflicts on one key equal, and on two keys different; 0 for a range
}

// Error returns the text of ErrConflict.
func (*ConflictError) Error() string { return ErrConflict.Error() }

// Unwrap returns ErrConflict.
func (*ConflictError) Unwrap() error { return ErrConflict }

// Store is the key-value store. See New.
type Store struct {
	tables sync.Map // name → *table; tables are added, never removed
	hooks  hooks    // set before the first use and then only read, except for the followers

	followMu sync.Mutex // held during changes of hooks.followers

	written atomic.Int64 // see Written

	// These fields belong to the writer.
	writes fifo[write] // writes of the commits in the list below
	stamp  uint64      // newest assigned stamp
	rounds uint32      // number of compactions, for cell.mark

	mu      sync.Mutex
	commits fifo[commit] // commits after the compacted one; guarded by mu
	tip     place        // guarded by mu
	floor   place        // the compacted one; guarded by mu
	pins    pinList      // guarded by mu
	epoch   uint64       // number of rollbacks and calls of Advance; guarded by mu

	total *total // see Size

	forBase bool   // see NewForBase
	beside  *Store // see NewForAdvance; nil otherwise

	only []string // see NewForMaps; nil otherwise
}

// A place is a state of the store: the last transaction in it, and its stamp.
type place struct {
	id    synod.TxID
	stamp uint64
}

// A commit is a transaction that can still be undone, or the changes of a rollback to it.
type commit struct {
	place
	writes int // number of elements in Store.writes that belong to it
}

// A write is one cell that a commit wrote.
type write struct {
	table *table
	cell  uint32
}

// New returns an empty store whose tip is the zero TxID.
func New() *Store { return &Store{total: &total{}} }

// Tip returns the newest transaction.
func (s *Store) Tip() synod.TxID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tip.id
}

// Compacted returns the newest transaction that cannot be rolled back.
func (s *Store) Compacted() synod.TxID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.floor.id
}

// Written returns the bytes of all keys and values that Commit has received.
func (s *Store) Written() int64 { return s.written.Load() }

// table returns the table of a map, or nil if there is none.
func (s *Store) table(name string) *table {
	t, _ := s.tables.Load(name)
	found, _ := t.(*table)
	return found
}

// tableFor returns the table of a map. If there is none, it makes one. Only the writer
// calls it.
func (s *Store) tableFor(name string) *table {
	t := s.table(name)
	if t == nil {
		t = newTable(name)
		s.tables.Store(name, t)
	}
	return t
}

// lockedWrites is the maximum number of keys that are written while a table is locked, so
// that readers wait only microseconds for a large transaction.
const lockedWrites = 64

// Commit installs a write set as transaction id, and runs the local hooks. A nil or empty
// write set only moves the tip. id.SeqNo must be the next sequence number after the tip;
// otherwise Commit panics. Only the writer calls Commit. Keys and values are copied. Maps
// with a commit hook are also kept in their original form until the hook has run.
func (s *Store) Commit(ws *WriteSet, id synod.TxID) error {
	if want := s.tip.id.SeqNo + 1; id.SeqNo != want {
		panic(fmt.Sprintf("kv: commit of %s where seqno %d is next", id, want))
	}
	s.stamp++
	at := place{id, s.stamp}
	n, size := 0, 0
	if ws != nil {
		for i := range ws.Maps {
			n += s.install(&ws.Maps[i], at)
			for _, w := range ws.Maps[i].Writes {
				size += len(w.Key) + len(w.Value)
			}
		}
		s.written.Add(int64(size))
	}
	// The local hooks must apply the transaction's effects before anybody can read it.
	if ws != nil {
		s.hooks.local(ws, id)
	}
	s.mu.Lock()
	s.commits.push(commit{at, n})
	s.tip = at
	s.mu.Unlock()
	return nil
}

func (s *Store) install(m *MapWrites, at place) int {
	n := len(m.Writes) + len(m.Removes)
	if n == 0 {
		return 0
	}
	t := s.tableFor(m.Name)
	count := t.stateLocked(at.stamp).count // the writer needs no lock to read
	t.lock()
	for i := range n {
		if i%lockedWrites == lockedWrites-1 {
			t.mu.Unlock()
			t.lock()
		}
		var cell uint32
		if i < len(m.Writes) {
			w := &m.Writes[i]
			cell = t.push(w.Key, w.Value, false, at.stamp, uint64(at.id.SeqNo), &count)
		} else {
			cell = t.push(m.Removes[i-len(m.Writes)], nil, true, at.stamp, uint64(at.id.SeqNo), &count)
		}
		s.writes.push(write{t, cell})
	}
	t.hist.push(tableVersion{stamp: at.stamp, seqno: uint64(at.id.SeqNo), count: count})
	t.mu.Unlock()
	s.total.update(t)
	return n
}
