package kv

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"synod"
)

// A Loader fills an empty store with the state from a snapshot. The state becomes visible
// with Finish. A store without a successful Finish cannot be used. Only the writer uses a
// Loader.
type Loader struct {
	store *Store
	table *table // the current map; nil before the first
	now   tableVersion
	cells []unordered // of the current map
}

// unordered is a cell that is not in the table's order yet. Keys arrive in any order.
// Sorting them at the end needs fewer memory accesses.
type unordered struct {
	start uint64 // first bytes of the key, so that most comparisons do not read the key
	id    uint32
}

// NewForMaps returns an empty store that loads only the keys of some maps.
func NewForMaps(names []string) *Store {
	s := New()
	s.only = names
	return s
}

// Load starts to fill the store. It panics if the store was ever written to.
func (s *Store) Load() *Loader {
	if s.stamp != 0 {
		panic("kv: load into a store that is not empty")
	}
	s.stamp = 1
	return &Loader{store: s}
}

// Map begins a map. version is the last transaction that wrote to it. The map's keys follow
// with Put. The error means that the map occurred before.
func (l *Loader) Map(name string, version synod.SeqNo) error {
	l.endMap()
	if l.store.table(name) != nil {
		return fmt.Errorf("map %s occurs twice", QuoteName(name))
	}
	l.table = l.store.tableFor(name)
	l.now = tableVersion{stamp: l.store.stamp, seqno: uint64(version)}
	return nil
}

// Put adds a key to the current map. version is the transaction that wrote the key. Both
// slices are copied. The error means that the key occurred before, or is too large.
func (l *Loader) Put(key, value []byte, version synod.SeqNo) error {
	t := l.table
	if l.store.forBase && IsPublic(t.name) {
		return nil
	}
	if l.store.only != nil && !slices.Contains(l.store.only, t.name) {
		return nil
	}
	if uint64(len(key))+uint64(len(value)) > math.MaxUint32 {
		return errors.New("a key and its value have 4 GiB or more")
	}
	if t.find(key) != 0 {
		return errors.New("a key occurs twice")
	}
	h := t.hash(key)
	v := l.store.loaded(t.name, key, value)
	v.stamp, v.seqno = l.now.stamp, uint64(version)
	t.lock()
	id := t.add(h, t.index[h], v)
	t.mu.Unlock()
	l.store.total.update(t)
	var start [8]byte
	copy(start[:], key)
	l.cells = append(l.cells, unordered{binary.BigEndian.Uint64(start[:]), id})
	return nil
}

// Finish makes tip the newest transaction, already compacted. Then it calls the local and
// the commit hooks of each loaded map with all its keys, as if tip had written them.
func (l *Loader) Finish(tip synod.TxID) {
	l.endMap()
	s := l.store
	s.mu.Lock()
	s.tip = place{tip, s.stamp}
	s.floor = s.tip
	s.mu.Unlock()
	for _, t := range s.sortedTables() {
		local, commit := s.hooks.onLocal[t.name], s.hooks.onCommit[t.name]
		if len(local)+len(commit) == 0 {
			continue
		}
		w := MapWrites{Name: t.name}
		tx := s.Begin()
		tx.EachKey(t.name, func(key, value []byte, _ synod.SeqNo) bool {
			w.Writes = append(w.Writes, Write{Key: key, Value: value})
			return true
		})
		tx.Release()
		if len(w.Writes) == 0 {
			continue
		}
		for _, hook := range append(local[:len(local):len(local)], commit...) {
			hook(tip, w)
		}
	}
}

func (l *Loader) endMap() {
	if l.table == nil {
		return
	}
	t := l.table
	l.table = nil
	slices.SortFunc(l.cells, func(a, b unordered) int {
		if a.start != b.start {
			return cmp.Compare(a.start, b.start)
		}
		return bytes.Compare(t.cells.at(a.id).key(), t.cells.at(b.id).key())
	})
	t.lock()
	for _, c := range l.cells {
		t.order.insert(&t.cells, c.id)
	}
	l.now.count = len(l.cells)
	t.hist.push(l.now)
	t.mu.Unlock()
	l.store.total.update(t)
	l.cells = l.cells[:0]
}
