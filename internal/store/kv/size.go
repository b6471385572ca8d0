package kv

import (
	"slices"
	"sync/atomic"
	"unsafe"
)

// Size is the memory of a store, in bytes.
type Size struct {
	// State is the memory of the newest state. It includes the places that deleted keys have left
	// in a map that is not empty, which only new keys of this map can use.
	State int64
	// Old is the memory of replaced and deleted values. It is freed when their replacement is
	// compacted, and no snapshot sees them.
	Old int64
}

// The costs beside keys and values, in bytes. TestSizeIsCloseToTheHeap checks the averages.
const (
	cellCost    = int64(unsafe.Sizeof(cell{})) + 16   // with its average share of the index, which never shrinks
	orderCost   = 12                                  // a cell's average share of the order
	versionCost = int64(unsafe.Sizeof(version{})) + 4 // with its number in the list of free ones
	mapCost     = 1200
)

// ExpansionMax bounds the memory that a write set adds, for each byte of its EncodedSize.
const ExpansionMax = 32

// The allocator of Go has size classes up to smallMax, and uses whole pages above.
const (
	smallMax  = 32 << 10
	pageSize  = 8 << 10
	classStep = 8
	tinyBlock = 16 // smaller allocations share a block, but one of them is enough to keep it
)

// sizeClasses has the size class for each multiple of classStep. The allocator tells them itself.
var sizeClasses = func() (classes [smallMax/classStep + 1]uint16) {
	class := tinyBlock
	for i := range classes {
		if i*classStep > class {
			class = cap(slices.Grow([]byte(nil), i*classStep))
		}
		classes[i] = uint16(class)
	}
	return classes
}()

// allocated returns the memory that an allocation of n bytes takes.
func allocated(n int) int64 {
	if n > smallMax {
		return (int64(n) + pageSize - 1) / pageSize * pageSize
	}
	return int64(sizeClasses[(n+classStep-1)/classStep])
}

func (p *pair) cost() int64 { return allocated(int(p.size)) }

// A total is the size of several tables.
type total struct{ state, old atomic.Int64 }

// A tally has what a table's size needs beside the lengths of its slabs. It belongs to the writer.
type tally struct {
	pairs   Size // the keys with their values; those of deleted keys are old
	tombs   int64
	counted Size // the table's part of a total
}

// newest adds the newest version of a cell (sign 1), or takes it away (sign -1).
func (y *tally) newest(v *version, sign int64) {
	if v.tomb {
		y.pairs.Old += sign * v.cost()
		y.tombs += sign
		return
	}
	y.pairs.State += sign * v.cost()
}

func (t *table) size() Size {
	tombs := t.tally.tombs * (cellCost + orderCost)
	cells := int64(t.cells.used)*cellCost + int64(t.order.size)*orderCost
	spare := int64(len(t.past.free)) * versionCost
	return Size{
		State: mapCost + allocated(len(t.name)) + t.tally.pairs.State + cells - tombs + spare,
		Old:   t.tally.pairs.Old + tombs + int64(t.past.used)*versionCost - spare,
	}
}

// update follows the changes of a table.
func (sum *total) update(t *table) { sum.set(t, t.size()) }

// remove takes a table out of the total.
func (sum *total) remove(t *table) { sum.set(t, Size{}) }

func (sum *total) set(t *table, now Size) {
	was := t.tally.counted
	t.tally.counted = now
	if now.State != was.State {
		sum.state.Add(now.State - was.State)
	}
	if now.Old != was.Old {
		sum.old.Add(now.Old - was.Old)
	}
}

// Size returns the memory of the store. It costs two atomic loads.
func (s *Store) Size() Size { return Size{State: s.total.state.Load(), Old: s.total.old.Load()} }

// Effect is what a write set would do to the memory of a store, in bytes.
type Effect struct {
	Growth  int64 // of Size.State, once the writes are compacted; negative if it shrinks
	Written int64 // the new keys and values, also those that replace others
	Removed int64 // the keys and values that it deletes
	// Places is further growth. A deleted key has a place until it is compacted, also if it was absent.
	// So new keys cannot use it yet, and the map keeps both.
	Places  int64
	Deletes bool // it deletes a key, which may be absent
}

// Effect returns the effect of a write set on the newest state, without its writes to the map
// except. It looks up each key. Only the writer calls it.
func (s *Store) Effect(ws *WriteSet, except string) (e Effect) {
	for i := range ws.Maps {
		m := &ws.Maps[i]
		if m.Name == except {
			continue
		}
		t := s.table(m.Name)
		if t == nil {
			t = newTable(m.Name)
			e.Growth += mapCost + allocated(len(m.Name))
		}
		t.addEffect(&e, m)
	}
	return e
}

func (t *table) addEffect(e *Effect, m *MapWrites) {
	var keys, places int64 // the change of the number of keys, and the places that the writes need
	for _, w := range m.Writes {
		cost := allocated(len(w.Key) + len(w.Value))
		replaced := t.costOf(w.Key)
		e.Written += cost
		e.Growth += cost - replaced
		if replaced == 0 {
			keys++
			places++
		}
	}
	for _, key := range m.Removes {
		cost := t.costOf(key)
		e.Deletes = true
		e.Removed += cost
		e.Growth -= cost
		if cost != 0 {
			keys--
		} else {
			places++
		}
	}
	free := int64(len(t.cells.free))
	filled := max(keys-free, 0)
	e.Growth += keys*orderCost + filled*cellCost
	e.Places += (max(places-free, 0) - filled) * cellCost
}

// costOf returns the memory of a key with its newest value, or 0 if the key is absent.
func (t *table) costOf(key []byte) int64 {
	id := t.find(key)
	if id == 0 || t.cells.at(id).tomb {
		return 0
	}
	return t.cells.at(id).cost()
}

// spareMax is the number of unused places up to which an empty slab is kept. Most would be needed
// again at once.
const spareMax = 4 * slabChunk

func (s *slab[T]) isLargeAndEmpty() bool { return s.used > spareMax && len(s.free) == int(s.used) }

// shrink frees the slabs that have become empty. The caller holds mu.
func (t *table) shrink() {
	if t.past.isLargeAndEmpty() {
		t.past = slab[version]{}
	}
	if t.cells.isLargeAndEmpty() {
		t.cells = slab[cell]{}
		t.index = map[uint32]uint32{}
	}
}
