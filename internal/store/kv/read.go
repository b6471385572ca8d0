package kv

import "bytes"

// A keyRead is one key that a transaction read. It has the cell if the key was present, and
// otherwise the key. A cell stays valid as long as the snapshot is pinned.
type keyRead struct {
	of     uint32 // position in Tx.maps
	cell   uint32
	absent uint32 // if cell is 0: position in Tx.absent
}

// A rangeRead is a part of a map that a transaction read; nil bounds are open.
type rangeRead struct {
	table    *table
	name     string
	from, to []byte
}

// manyReads is the number of reads after which repeated reads are no longer detected.
const manyReads = 8

func (tx *Tx) recordKey(m *txMap, cell uint32, key []byte) {
	if len(tx.reads) < manyReads {
		for i := range tx.reads {
			if r := &tx.reads[i]; r.of == m.place && r.cell == cell && (cell != 0 || bytes.Equal(tx.absent[r.absent], key)) {
				return
			}
		}
	}
	if tx.reads == nil {
		tx.reads = tx.reads1[:0]
	}
	r := keyRead{of: m.place, cell: cell}
	if cell == 0 {
		r.absent, tx.absent = uint32(len(tx.absent)), append(tx.absent, key)
	}
	tx.reads = append(tx.reads, r)
}

func (tx *Tx) recordRange(mapName string, from, to []byte) {
	m := tx.use(mapName)
	if m.whole || tx.blind {
		return
	}
	m.whole = from == nil && to == nil
	tx.ranges = append(tx.ranges, rangeRead{table: m.table, name: m.name, from: from, to: to})
}

// Check returns a *ConflictError if a value that the transaction read has changed since its
// snapshot, and nil otherwise. It returns ErrConflict for a transaction that has read something
// and was already released. Only the writer calls Check.
func (s *Store) Check(tx *Tx) error {
	if tx.blind {
		return ErrConflict
	}
	if len(tx.reads) == 0 && len(tx.ranges) == 0 {
		return nil
	}
	if tx.released.Load() {
		return ErrConflict
	}
	stamp := tx.place.stamp
	if stamp == s.tip.stamp {
		return nil
	}
	for _, r := range tx.reads {
		if s.keyChanged(tx, r) {
			return &ConflictError{Map: tx.maps[r.of].name}
		}
	}
	for i := range tx.ranges {
		if s.rangeChanged(&tx.ranges[i], stamp) {
			return &ConflictError{Map: tx.ranges[i].name}
		}
	}
	return nil
}

func (s *Store) keyChanged(tx *Tx, r keyRead) bool {
	m := &tx.maps[r.of]
	t := m.table
	if t == nil {
		if t = s.table(m.name); t == nil {
			return false
		}
	}
	if t.lastStamp() <= tx.place.stamp {
		return false
	}
	id := r.cell
	if id == 0 {
		if id = t.find(tx.absent[r.absent]); id == 0 {
			return false
		}
	}
	return t.cells.at(id).stamp > tx.place.stamp
}

// walkedWrites is the maximum number of recent writes that are compared with a range. If
// there are more, the keys of the range are checked instead.
const walkedWrites = 1024

func (s *Store) rangeChanged(r *rangeRead, stamp uint64) bool {
	t := r.table
	if t == nil {
		if t = s.table(r.name); t == nil {
			return false
		}
	}
	if t.lastStamp() <= stamp {
		return false
	}
	if r.from == nil && r.to == nil {
		return true
	}
	if n, ok := s.writesSince(stamp); ok && n <= walkedWrites {
		for i := s.writes.len() - n; i < s.writes.len(); i++ {
			if w := s.writes.at(i); w.table == t && r.has(t.cells.at(w.cell).key()) {
				return true
			}
		}
		return false
	}
	changed := false
	t.order.scan(&t.cells, r.from, func(id uint32) bool {
		c := t.cells.at(id)
		if r.to != nil && bytes.Compare(c.key(), r.to) >= 0 {
			return false
		}
		changed = c.stamp > stamp
		return !changed
	})
	return changed
}

func (r *rangeRead) has(key []byte) bool {
	return (r.from == nil || bytes.Compare(key, r.from) >= 0) && (r.to == nil || bytes.Compare(key, r.to) < 0)
}

// writesSince returns the number of writes after a stamp. ok is false if some of them are
// no longer in the queue.
func (s *Store) writesSince(stamp uint64) (n int, ok bool) {
	if stamp < s.floor.stamp {
		return 0, false
	}
	for i := s.commits.len() - 1; i >= 0 && s.commits.at(i).stamp > stamp && n <= walkedWrites; i-- {
		n += s.commits.at(i).writes
	}
	return n, true
}
