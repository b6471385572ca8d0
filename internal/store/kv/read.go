package kv

import (
	"bytes"
	"maps"
	"slices"
)

// A keyRead is one key that a transaction read. It has the cell if the key was present, and
// otherwise the key. A cell stays valid as long as the snapshot is pinned.
type keyRead struct {
	of     uint32 // position in Tx.maps
	cell   uint32
	absent uint32 // if cell is 0: position in Tx.absent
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
		r.absent, tx.absent = uint32(len(tx.absent)), append(tx.absent, key) //nolint:gosec // an entry has fewer than 2 billion keys
	}
	tx.reads = append(tx.reads, r)
}

// MapsRead returns the names of the maps on which the transaction can have a conflict.
func (tx *Tx) MapsRead() []string {
	names := map[string]bool{}
	for _, r := range tx.reads {
		names[tx.maps[r.of].name] = true
	}
	for _, r := range tx.ranges {
		names[tx.maps[r.of].name] = true
	}
	return slices.Collect(maps.Keys(names))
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
	if tx.place.stamp == s.tip.stamp {
		return nil
	}
	for _, r := range tx.reads {
		cell := s.changedCell(tx, r)
		if cell != 0 {
			return &ConflictError{Map: tx.maps[r.of].name, cell: cell}
		}
	}
	return s.checkRanges(tx)
}

// writtenSince returns the table of a map if it was written after stamp, and nil otherwise.
func (s *Store) writtenSince(m *txMap, stamp uint64) *table {
	t := m.table
	if t == nil {
		t = s.table(m.name)
	}
	if t == nil || t.lastStamp() <= stamp {
		return nil
	}
	return t
}

// changedCell returns the cell of a key that has changed since it was read, and otherwise 0.
func (s *Store) changedCell(tx *Tx, r keyRead) uint32 {
	t := s.writtenSince(&tx.maps[r.of], tx.place.stamp)
	if t == nil {
		return 0
	}
	id := r.cell
	if id == 0 {
		if id = t.find(tx.absent[r.absent]); id == 0 {
			return 0
		}
	}
	if t.cells.at(id).stamp <= tx.place.stamp {
		return 0
	}
	return id
}
