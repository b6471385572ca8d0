package kv

import (
	"fmt"

	"synod"
)

// Rollback undoes every transaction after to. The store must have the transaction to, and
// it must not be before the compacted one; otherwise Rollback panics. Transactions that
// began on an undone state keep their snapshot. Check refuses them if they read an undone
// value. Only the writer calls Rollback. Its cost depends on the number of undone writes.
func (s *Store) Rollback(to synod.TxID) {
	if to.SeqNo < s.floor.id.SeqNo {
		panic(fmt.Sprintf("kv: roll back to %s below the compacted %s", to, s.floor.id))
	}
	s.mu.Lock()
	base, err := s.find(to.SeqNo)
	s.mu.Unlock()
	if err != nil || base.id != to {
		panic(fmt.Sprintf("kv: roll back to %s, but the store has %s (%v)", to, base.id, err))
	}
	undone, writes := 0, 0
	for i := s.commits.len() - 1; i >= 0 && s.commits.at(i).id.SeqNo > to.SeqNo; i-- {
		undone++
		writes += s.commits.at(i).writes
	}
	if undone == 0 {
		return
	}
	s.stamp++
	at := place{to, s.stamp}
	var restored []write
	for i := s.writes.len() - writes; i < s.writes.len(); i++ {
		if w := *s.writes.at(i); w.table.restore(w.cell, base.stamp, at) {
			restored = append(restored, w)
		}
	}
	s.writes.cut(writes)
	for _, w := range restored {
		s.writes.push(w)
		s.total.update(w.table)
	}
	s.mu.Lock()
	s.commits.cut(undone)
	s.commits.push(commit{at, len(restored)})
	s.tip = at
	s.epoch++
	for _, p := range s.pins.list {
		if p.stamp > base.stamp {
			p.dead = true
		}
	}
	s.mu.Unlock()
	s.hooks.rolledBack(to.SeqNo)
}

// restore gives a cell its value at an earlier stamp again, as a new version with the stamp
// of the rollback. It returns false if this was already done.
func (t *table) restore(id uint32, base uint64, at place) bool {
	t.lock()
	defer t.mu.Unlock()
	c := t.cells.at(id)
	if c.stamp == at.stamp {
		return false
	}
	v := version{pair: pair{c.data, c.klen, c.klen}, tomb: true}
	if old := t.at(c, base); old != nil {
		v = *old
	}
	v.stamp, v.held = at.stamp, false
	if t.lastStamp() != at.stamp {
		before := t.stateLocked(base)
		before.stamp, before.held = at.stamp, false
		t.hist.push(before)
	}
	var ignored int // the history's entry already has the count
	t.replace(c, v, &ignored)
	return true
}
