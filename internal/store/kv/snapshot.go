package kv

import (
	"slices"
	"strings"

	"synod"
)

// EachMap visits the maps that were written at or before the snapshot, in ascending order
// of names. It passes the last transaction that wrote to the map, and the number of keys,
// which can be zero. The transaction's own writes are not included, and nothing is recorded
// as read. It is for writing snapshots.
func (tx *Tx) EachMap(visit func(name string, version synod.SeqNo, keys int) bool) {
	for _, t := range tx.store.sortedTables() {
		st := t.state(tx.place.stamp)
		if st.seqno != 0 && !visit(t.name, synod.SeqNo(st.seqno), st.count) {
			return
		}
	}
}

// sortedTables returns the tables in ascending order of names.
func (s *Store) sortedTables() []*table {
	var all []*table
	s.tables.Range(func(_, t any) bool {
		all = append(all, t.(*table))
		return true
	})
	slices.SortFunc(all, func(a, b *table) int { return strings.Compare(a.name, b.name) })
	return all
}

// EachKey visits the keys of a map in ascending order, with the transaction that wrote each
// key. The transaction's own writes are not included, and nothing is recorded as read. It
// is for writing snapshots.
func (tx *Tx) EachKey(mapName string, visit func(key, value []byte, version synod.SeqNo) bool) {
	c := cursor{table: tx.store.table(mapName), rest: scan{direction: ascending, stamp: tx.place.stamp}}
	for r := c.take(); r != nil; r = c.take() {
		if !visit(r.key(), r.value(), synod.SeqNo(r.seqno)) {
			return
		}
	}
}
