package kv

import (
	"hash/maphash"
	"sort"
	"sync"
)

// A table is one map of the store. Its cells are found by hash and are also kept in order.
// The writer changes the table under mu. Readers hold mu for one look-up or one batch of a
// walk. The writer reads without the lock, because nobody else writes.
type table struct {
	name string
	seed maphash.Seed

	mu    sync.RWMutex
	index map[uint32]uint32 // hash of a key → first cell with this hash
	cells slab[cell]
	past  slab[version]
	order order
	hist  fifo[tableVersion] // ascending stamps; never empty after the first write

	mark  uint32 // last compaction that trimmed hist; belongs to the writer
	tally tally
}

// A tableVersion is the state of a whole table from one stamp on.
type tableVersion struct {
	stamp uint64
	seqno uint64 // newest transaction that wrote to the table
	count int    // keys present
	held  bool   // a pin that sees this version lists the table
}

// lock takes mu for writing. Readers hold it for well under a microsecond. So trying again
// costs less than sleeping and blocking new readers.
func (t *table) lock() {
	for range 32 {
		if t.mu.TryLock() {
			return
		}
	}
	t.mu.Lock()
}

// rlock takes mu for reading; see lock.
func (t *table) rlock() {
	for range 32 {
		if t.mu.TryRLock() {
			return
		}
	}
	t.mu.RLock()
}

func newTable(name string) *table {
	return &table{name: name, seed: maphash.MakeSeed(), index: map[uint32]uint32{}}
}

func (t *table) hash(key []byte) uint32 { return uint32(maphash.Bytes(t.seed, key)) } //nolint:gosec // takes the lower half of the hash

// find returns the key's cell, or 0.
func (t *table) find(key []byte) uint32 {
	id := t.index[t.hash(key)]
	for id != 0 {
		c := t.cells.at(id)
		if c.is(key) {
			return id
		}
		id = c.next
	}
	return 0
}

// at returns the version that a snapshot sees, or nil if the key did not exist yet. The
// result is valid while mu is held.
func (t *table) at(c *cell, stamp uint64) *version {
	v := &c.version
	for v.stamp > stamp {
		if v.older == 0 {
			return nil
		}
		v = t.past.at(v.older)
	}
	return v
}

// get returns the value of a key in a snapshot. If the key is absent, cell is 0.
func (t *table) get(stamp uint64, key []byte) (id uint32, value []byte, seqno uint64) {
	h := t.hash(key)
	t.rlock()
	id = t.index[h]
	for id != 0 {
		c := t.cells.at(id)
		if !c.is(key) {
			id = c.next
			continue
		}
		if v := t.at(c, stamp); v == nil || v.tomb {
			id = 0
		} else {
			value, seqno = v.value(), v.seqno
		}
		break
	}
	t.mu.RUnlock()
	return id, value, seqno
}

// state returns the state of the whole table in a snapshot.
func (t *table) state(stamp uint64) tableVersion {
	t.rlock()
	defer t.mu.RUnlock()
	return t.stateLocked(stamp)
}

func (t *table) stateLocked(stamp uint64) tableVersion {
	if n := t.hist.len(); n > 0 && t.hist.at(n-1).stamp <= stamp {
		return *t.hist.at(n - 1)
	}
	i := sort.Search(t.hist.len(), func(i int) bool { return t.hist.at(i).stamp > stamp })
	if i == 0 {
		return tableVersion{}
	}
	return *t.hist.at(i - 1)
}

// lastStamp returns the stamp of the newest write. Only the writer calls it.
func (t *table) lastStamp() uint64 {
	if t.hist.len() == 0 {
		return 0
	}
	return t.hist.at(t.hist.len() - 1).stamp
}

// push adds a new version to a key and returns its cell. It replaces an earlier version
// with the same stamp. The caller holds mu.
func (t *table) push(key, value []byte, tomb bool, stamp, seqno uint64, count *int) uint32 {
	return t.pushVersion(newVersion(key, value, tomb, stamp, seqno), count)
}

func (t *table) pushVersion(v version, count *int) uint32 {
	key := v.key()
	h := t.hash(key)
	first := t.index[h]
	for id := first; id != 0; id = t.cells.at(id).next {
		if c := t.cells.at(id); c.is(key) {
			t.replace(c, v, count)
			return id
		}
	}
	id := t.add(h, first, v)
	t.order.insert(&t.cells, id)
	if !v.tomb {
		*count++
	}
	return id
}

// add makes a cell for a new key, before the first cell with the same hash. The caller adds
// it to the order, and holds mu.
func (t *table) add(h, first uint32, v version) uint32 {
	id := t.cells.alloc()
	c := t.cells.at(id)
	c.version, c.next = v, first
	t.index[h] = id
	t.tally.newest(&v, 1)
	return id
}

func (t *table) replace(c *cell, v version, count *int) {
	switch {
	case c.tomb && !v.tomb:
		*count++
	case !c.tomb && v.tomb:
		*count--
	}
	if c.stamp == v.stamp {
		v.older = c.older
	} else {
		v.older = t.past.alloc()
		*t.past.at(v.older) = c.version
		t.tally.pairs.Old += c.cost()
	}
	t.tally.newest(&c.version, -1)
	t.tally.newest(&v, 1)
	wasTomb := c.tomb
	c.version = v
	if wasTomb != v.tomb {
		t.order.root.refresh(&t.cells, c.key())
	}
}

// drop removes a cell. The caller holds mu.
func (t *table) drop(id uint32) {
	c := t.cells.at(id)
	key := c.key()
	t.order.remove(&t.cells, key)
	h := t.hash(key)
	if first := t.index[h]; first != id {
		prev := t.cells.at(first)
		for prev.next != id {
			prev = t.cells.at(prev.next)
		}
		prev.next = c.next
	} else if c.next != 0 {
		t.index[h] = c.next
	} else {
		delete(t.index, h)
	}
	t.tally.newest(&c.version, -1)
	t.cells.release(id)
}
