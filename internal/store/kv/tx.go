package kv

import (
	"slices"
	"sync/atomic"

	"synod"
)

// Flag requests an additional action when the transaction is ordered.
type Flag uint8

// The flags (CCF: src/kv/committable_tx.h).
const (
	FlagForceChunk  Flag = 1 << iota // a ledger chunk ends at the next signature
	FlagSnapshot                     // a snapshot is taken at the next signature
	FlagChunkBefore                  // a ledger chunk ends before this transaction
	FlagRekey                        // a new ledger secret encrypts the entries after this transaction
)

// Tx is one transaction: a snapshot, a record of its reads, and writes that other
// transactions do not see yet. It belongs to one goroutine, except for Release. Slices that
// were passed in or returned must not be changed.
type Tx struct {
	store    *Store
	place    place
	pin      *pin
	epoch    uint64
	released atomic.Bool

	flags Flag
	read  bool // the transaction has read something
	wrote bool
	blind bool // its reads are not recorded

	hidden func(mapName string) bool // see Hide; may be nil

	maps   []txMap
	maps1  [4]txMap          // memory for the first maps: those of a caller, and of a small handler
	places map[string]uint32 // name → position in maps, for those after the first fewMaps

	reads  []keyRead
	reads1 [manyReads]keyRead // memory for the first reads
	absent [][]byte           // keys that were read and not found
	ranges []rangeRead
	merged int // number of ranges after the last mergeRanges

	savepoints []savepoint
	replaced   []replacedWrite // since the oldest savepoint
}

// A txMap is the transaction's record of one map.
type txMap struct {
	name  string
	table *table   // nil if the store did not have this map at the first use
	own   *overlay // nil before the first write
	place uint32   // position in Tx.maps
	whole bool     // the whole map was read
}

// write records a write.
func (tx *Tx) write(mapName string, w own) {
	tx.wrote = true
	m := tx.use(mapName)
	if m.own == nil {
		m.own = &overlay{}
	}
	if len(tx.savepoints) > 0 {
		tx.noteReplaced(m, w.key)
	}
	m.own.set(w)
}

// fewMaps is the number of maps that a search compares one by one.
const fewMaps = 16

// use returns the transaction's record of a map. The pointer is valid until the next call
// of use.
func (tx *Tx) use(name string) *txMap {
	for i := range min(len(tx.maps), fewMaps) {
		if tx.maps[i].name == name {
			return &tx.maps[i]
		}
	}
	if len(tx.maps) > fewMaps {
		if i, ok := tx.places[name]; ok {
			return &tx.maps[i]
		}
	}
	if tx.maps == nil {
		tx.maps = tx.maps1[:0]
	}
	m := txMap{name: name, place: uint32(len(tx.maps))} //nolint:gosec // memory ends long before
	if tx.hidden == nil || !tx.hidden(name) {
		m.table = tx.store.table(name)
	}
	if m.place == fewMaps {
		tx.places = map[string]uint32{}
	}
	if m.place >= fewMaps {
		tx.places[name] = m.place
	}
	tx.maps = append(tx.maps, m)
	return &tx.maps[len(tx.maps)-1]
}

// ReadVersion returns the last transaction that the snapshot includes.
func (tx *Tx) ReadVersion() synod.TxID { return tx.place.id }

// Touched reports whether any map was read or written.
func (tx *Tx) Touched() bool { return tx.read || tx.wrote }

// Written reports whether the transaction has writes.
func (tx *Tx) Written() bool { return tx.wrote }

// ForgetReads saves the record of the reads of a transaction that will not be ordered. Check refuses it.
func (tx *Tx) ForgetReads() { tx.blind = true }

// WithoutConflicts calls read, and does not record its reads.
func (tx *Tx) WithoutConflicts(read func()) {
	defer func(was bool) { tx.blind = was }(tx.blind)
	tx.blind = true
	read()
}

// Hide makes some maps look empty to the transaction, except to Peek. Its reads still conflict with
// later writes. Call it before their first use.
func (tx *Tx) Hide(hidden func(mapName string) bool) { tx.hidden = hidden }

// Peek returns a key's value in the snapshot, and the transaction that wrote it. The transaction's
// own writes are not included, and nothing is recorded as read.
func (tx *Tx) Peek(mapName string, key []byte) (value []byte, version synod.SeqNo, ok bool) {
	t := tx.store.table(mapName)
	if t == nil {
		return nil, 0, false
	}
	cell, value, seqno := t.get(tx.place.stamp, key)
	return value, synod.SeqNo(seqno), cell != 0
}

// Apply makes the writes of another transaction.
func (tx *Tx) Apply(ws *WriteSet) {
	for _, m := range ws.Maps {
		for _, key := range m.Removes {
			tx.Delete(m.Name, key)
		}
		for _, w := range m.Writes {
			tx.Put(m.Name, w.Key, w.Value)
		}
	}
}

// SetFlag adds flags.
func (tx *Tx) SetFlag(f Flag) { tx.flags |= f }

// Flags returns the flags that were set.
func (tx *Tx) Flags() Flag { return tx.flags }

// Get returns the value and whether the key is present.
func (tx *Tx) Get(mapName string, key []byte) ([]byte, bool) {
	tx.read = true
	m := tx.use(mapName)
	o := m.own.find(key)
	if o != nil && !o.undone {
		return o.value, !o.remove
	}
	value, _, cell := tx.seen(m, key)
	return value, cell != 0
}

// Has reports whether the key is present.
func (tx *Tx) Has(mapName string, key []byte) bool {
	_, ok := tx.Get(mapName, key)
	return ok
}

// seen reads the snapshot and records the read.
func (tx *Tx) seen(m *txMap, key []byte) (value []byte, seqno uint64, cell uint32) {
	if m.table != nil {
		cell, value, seqno = m.table.get(tx.place.stamp, key)
	}
	if !m.whole && !tx.blind {
		tx.recordKey(m, cell, key)
	}
	return value, seqno, cell
}

// VersionOfPreviousWrite returns the sequence number that wrote the key last, as of the
// snapshot. The transaction's own writes do not count.
func (tx *Tx) VersionOfPreviousWrite(mapName string, key []byte) (synod.SeqNo, bool) {
	tx.read = true
	_, seqno, cell := tx.seen(tx.use(mapName), key)
	return synod.SeqNo(seqno), cell != 0
}

// Put sets the value.
func (tx *Tx) Put(mapName string, key, value []byte) {
	if value == nil {
		value = []byte{}
	}
	tx.write(mapName, own{key: key, value: value})
}

// Delete removes the key; it counts as a write even if the key is absent.
func (tx *Tx) Delete(mapName string, key []byte) {
	tx.write(mapName, own{key: key, remove: true})
}

// Clear deletes every key that the transaction can see in the map. It counts
// as reading the whole map.
func (tx *Tx) Clear(mapName string) {
	tx.ForEach(mapName, func(key, _ []byte) bool {
		tx.Delete(mapName, key)
		return true
	})
}

// ForEach visits the map in ascending byte order of keys until visit returns false. It
// includes the transaction's own writes, but not writes made during the visit. A complete
// visit counts as reading the whole map. A visit that stops early counts as reading the
// keys up to there.
func (tx *Tx) ForEach(mapName string, visit func(key, value []byte) bool) {
	tx.Range(mapName, nil, nil, visit)
}

// Range is ForEach over from <= key < to; a nil bound is open.
func (tx *Tx) Range(mapName string, from, to []byte, visit func(key, value []byte) bool) {
	tx.visit(mapName, span{from, to}, ascending, visit)
}

// RangeReverse is Range in descending order: it begins with the last key below to.
func (tx *Tx) RangeReverse(mapName string, from, to []byte, visit func(key, value []byte) bool) {
	tx.visit(mapName, span{from, to}, descending, visit)
}

func (tx *Tx) visit(mapName string, s span, d direction, visit func(key, value []byte) bool) {
	tx.read = true
	w := tx.newWalk(tx.use(mapName), s, d)
	for r := w.next(); r != nil; r = w.next() {
		if !visit(r.key(), r.value()) {
			s, _ = s.cut(r.key(), d)
			break
		}
	}
	tx.recordRange(mapName, s)
}

// Len returns the number of keys, the transaction's own writes included. It counts as
// reading the whole map.
func (tx *Tx) Len(mapName string) int {
	tx.read = true
	m := tx.use(mapName)
	n := m.own.growth(m.table, tx.place.stamp)
	if m.table != nil {
		n += m.table.state(tx.place.stamp).count
	}
	tx.recordRange(mapName, span{})
	return n
}

// WriteSet returns the writes, with maps and keys in ascending order, or nil if there are
// none. It shares memory with the transaction, which must not write any more.
func (tx *Tx) WriteSet() *WriteSet {
	if !tx.wrote {
		return nil
	}
	tx.mergeRanges() // or Check would do it, on the writer's goroutine
	// Most transactions write to one map.
	small := new(struct {
		WriteSet
		first [1]MapWrites
	})
	ws := &small.WriteSet
	ws.Maps = small.first[:0]
	for i := range tx.maps {
		m := &tx.maps[i]
		if m.own.hasWrites() {
			ws.Maps = append(ws.Maps, m.own.writes(m.name))
		}
	}
	if len(ws.Maps) > 1 {
		slices.SortFunc(ws.Maps, func(a, b MapWrites) int {
			if a.Name < b.Name {
				return -1
			}
			return 1 // names differ
		})
	}
	return ws
}
