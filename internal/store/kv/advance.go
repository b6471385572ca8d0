package kv

import (
	"bytes"
	"fmt"
)

// NewForAdvance returns an empty store, to be loaded and then passed to Advance. It shares the memory
// of all values that s has too, because a node has no room for two states.
func (s *Store) NewForAdvance() *Store {
	next := New()
	next.beside = s
	return next
}

// loaded returns a version with a key and a value from a snapshot.
func (s *Store) loaded(mapName string, key, value []byte) version {
	var t *table
	if s.beside != nil {
		t = s.beside.table(mapName)
	}
	if t != nil {
		t.rlock()
		defer t.mu.RUnlock()
		id := t.find(key)
		if id != 0 && !t.cells.at(id).tomb && bytes.Equal(t.cells.at(id).value(), value) {
			return version{pair: t.cells.at(id).pair}
		}
	}
	return version{pair: newPair(key, value)}
}

// Advance changes the store to the newest state of another store. The other store must be
// loaded and not written to since. The change is one transaction, with the ID of the other
// store's newest transaction, and is compacted at once. Only differences are written and
// passed to the hooks. Each key keeps the transaction that wrote it. Earlier snapshots stay
// unchanged. Only the writer may call Advance. It panics if the other state is not newer
// than the tip.
func (s *Store) Advance(loaded *Store) {
	tip := loaded.Tip()
	if tip.SeqNo <= s.tip.id.SeqNo {
		panic(fmt.Sprintf("kv: advance from %s to %s", s.tip.id, tip))
	}
	s.stamp++
	at := place{tip, s.stamp}
	n := 0
	var told WriteSet
	for _, from := range loaded.sortedTables() {
		w, writes := s.advanceMap(from, at)
		n += writes
		told.Maps = append(told.Maps, w)
	}
	for _, t := range s.sortedTables() {
		if loaded.table(t.name) == nil {
			w, writes := s.advanceMap(newTable(t.name), at)
			n += writes
			told.Maps = append(told.Maps, w)
		}
	}
	s.hooks.local(&told, tip)
	s.mu.Lock()
	s.commits.push(commit{at, n})
	s.tip = at
	s.epoch++
	for _, p := range s.pins.list {
		p.dead = true // the old state need not be an ancestor of the new one
	}
	s.mu.Unlock()
	s.Compact(tip.SeqNo)
}

// advanceMap changes one map to the state of another. It returns the differences and the
// number of writes. It compares the values too: the old state may be forged, with any versions.
func (s *Store) advanceMap(from *table, at place) (MapWrites, int) {
	w := MapWrites{Name: from.name}
	to := from.stateLocked(at.stamp)
	to.stamp = at.stamp
	t := s.tableFor(from.name)
	now := t.stateLocked(at.stamp) // the writer needs no lock to read
	for id := uint32(1); id <= t.cells.used; id++ {
		if c := t.cells.at(id); c.used() && !c.tomb {
			if other := from.find(c.key()); other == 0 || from.cells.at(other).tomb {
				w.Removes = append(w.Removes, c.key())
			}
		}
	}
	count, n := now.count, 0
	push := func(p pair, tomb bool, seqno uint64) {
		if n++; n%lockedWrites == 0 {
			t.mu.Unlock()
			t.lock()
		}
		s.writes.push(write{t, t.pushVersion(version{pair: p, tomb: tomb, stamp: at.stamp, seqno: seqno}, &count)})
	}
	t.lock()
	for _, key := range w.Removes {
		push(newPair(key, nil), true, uint64(at.id.SeqNo))
	}
	for id := uint32(1); id <= from.cells.used; id++ {
		c := from.cells.at(id)
		if !c.used() || c.tomb {
			continue
		}
		if own := t.find(c.key()); own != 0 && !t.cells.at(own).tomb && t.cells.at(own).seqno == c.seqno && bytes.Equal(t.cells.at(own).value(), c.value()) {
			continue
		}
		push(c.pair, false, c.seqno)
		w.Writes = append(w.Writes, Write{Key: c.key(), Value: c.value()})
	}
	s.writes.push(write{table: t}) // the history is trimmed even if no key differs
	t.hist.push(to)
	t.mu.Unlock()
	if count != to.count {
		panic(fmt.Sprintf("kv: advance: %s has %d keys, not %d", t.name, count, to.count))
	}
	return w, n + 1
}
