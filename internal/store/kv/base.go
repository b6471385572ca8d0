package kv

import (
	"slices"

	"synod"
)

// A Base holds private maps after one transaction, without older versions. A recovery fills
// it when it has the ledger secrets, and then adds it to a store that had only public maps.
// It belongs to one goroutine.
type Base struct {
	tables map[string]*table
	total  *total
}

// NewBase returns a base without maps.
func NewBase() *Base { return &Base{tables: map[string]*table{}, total: &total{}} }

// NewBase returns a base for s to adopt. The Size of s includes it from the start.
func (s *Store) NewBase() *Base {
	b := NewBase()
	b.total = s.total
	return b
}

// NewForBase returns a store for BaseOf. Its Loader leaves out the keys of public maps: a recovery
// has them already, and would need their memory twice.
func NewForBase() *Store {
	s := New()
	s.forBase = true
	return s
}

// NewForBase returns a store for a base that s will adopt. The Size of s includes it from the start.
func (s *Store) NewForBase() *Store {
	loaded := NewForBase()
	loaded.total = s.total
	return loaded
}

// BaseOf moves the private maps out of a store that was loaded and not written to since.
// The store cannot be used afterwards.
func BaseOf(loaded *Store) *Base {
	b := loaded.NewBase()
	for _, t := range loaded.sortedTables() {
		if IsPublic(t.name) {
			b.total.remove(t)
			continue
		}
		for id := uint32(1); id <= t.cells.used; id++ {
			t.cells.at(id).stamp = 0
		}
		last := *t.hist.at(t.hist.len() - 1)
		b.tables[t.name] = t
		t.settle(last.seqno, last.count)
	}
	return b
}

// settle makes the table's current state visible to every snapshot.
func (t *table) settle(seqno uint64, count int) {
	t.hist = fifo[tableVersion]{}
	t.hist.push(tableVersion{seqno: seqno, count: count})
}

// Apply adds the private writes of the next transaction to the base. It copies keys and
// values.
func (b *Base) Apply(ws *WriteSet, seqno synod.SeqNo) {
	for i := range ws.Maps {
		m := &ws.Maps[i]
		if IsPublic(m.Name) || len(m.Writes)+len(m.Removes) == 0 {
			continue
		}
		t := b.tables[m.Name]
		if t == nil {
			t = newTable(m.Name)
			t.settle(0, 0)
			b.tables[m.Name] = t
		}
		count := t.hist.at(0).count
		for _, w := range m.Writes {
			t.overwrite(w, uint64(seqno), &count)
		}
		for _, key := range m.Removes {
			if id := t.find(key); id != 0 {
				t.drop(id)
				count--
			}
		}
		*t.hist.at(0) = tableVersion{seqno: uint64(seqno), count: count}
		t.shrink()
		b.total.update(t)
	}
}

func (t *table) overwrite(w Write, seqno uint64, count *int) {
	v := newVersion(w.Key, w.Value, false, 0, seqno)
	if id := t.find(w.Key); id != 0 {
		t.tally.newest(&t.cells.at(id).version, -1)
		t.tally.newest(&v, 1)
		t.cells.at(id).version = v
		return
	}
	h := t.hash(w.Key)
	id := t.add(h, t.index[h], v)
	t.order.insert(&t.cells, id)
	*count++
}

// Adopt adds the maps of a base to the store. Every snapshot sees them from now on, also
// snapshots that began before. The base must belong to the store's compacted transaction,
// and the store must have no later private writes. Only the writer calls Adopt. It panics
// if the store already has one of the maps.
func (s *Store) Adopt(b *Base) {
	for name, t := range b.tables {
		if s.table(name) != nil {
			panic("kv: adopt a map that exists")
		}
		b.total.remove(t)
		s.total.update(t)
		s.tables.Store(name, t)
	}
}

// Public returns the write set without its private maps.
func (ws *WriteSet) Public() *WriteSet {
	if !ws.HasPrivate() {
		return ws
	}
	return &WriteSet{Maps: slices.DeleteFunc(slices.Clone(ws.Maps), func(m MapWrites) bool { return !IsPublic(m.Name) })}
}
