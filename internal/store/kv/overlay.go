package kv

import (
	"bytes"
	"slices"
)

// An overlay has the writes of a transaction to one map: the last write of each key. A nil
// overlay has none.
type overlay struct {
	items  []own
	items1 [1]own           // memory for the first write
	index  map[string]int32 // key → position in items, if there are many
	sorted *sortedWrites    // nil before the first walk

	removes int32 // number of items that delete their key
	undone  int32 // number of items that are no writes
	counted int32 // growth has looked for items[:counted] in the snapshot
	covered int32 // number of those that it found
}

// own is one write of a transaction.
type own struct {
	key, value []byte
	remove     bool
	undone     bool // it only repeats the snapshot; see noteReplaced
	copied     bool // overlay.sorted has this write
}

// smallOverlay is the number of writes up to which a search compares them one by one.
const smallOverlay = 8

func (o *overlay) position(key []byte) int {
	if o == nil {
		return -1
	}
	if o.index != nil {
		if i, ok := o.index[string(key)]; ok {
			return int(i)
		}
		return -1
	}
	for i := range o.items {
		if bytes.Equal(o.items[i].key, key) {
			return i
		}
	}
	return -1
}

func (o *overlay) find(key []byte) *own {
	if i := o.position(key); i >= 0 {
		return &o.items[i]
	}
	return nil
}

func (o *overlay) set(w own) {
	if w.remove {
		o.removes++
	}
	if w.undone {
		o.undone++
	}
	if i := o.position(w.key); i >= 0 {
		o.replace(i, w)
		return
	}
	if o.index != nil {
		o.index[string(w.key)] = int32(len(o.items)) //nolint:gosec // an entry has fewer than 2 billion keys
	} else if len(o.items) == smallOverlay {
		o.index = make(map[string]int32, 4*smallOverlay)
		for i := range o.items {
			o.index[string(o.items[i].key)] = int32(i)
		}
		o.index[string(w.key)] = int32(len(o.items)) //nolint:gosec // an entry has fewer than 2 billion keys
	}
	if o.items == nil {
		o.items = o.items1[:0]
	}
	o.items = append(o.items, w)
}

func (o *overlay) replace(i int, w own) {
	old := &o.items[i]
	if old.remove {
		o.removes--
	}
	if old.undone {
		o.undone--
	}
	if old.copied {
		o.sorted.stale = append(o.sorted.stale, i)
	}
	old.value, old.remove, old.undone, old.copied = w.value, w.remove, w.undone, false
}

// growth returns by how much the writes change the number of keys in the transaction's snapshot of
// t, which can be nil. Its cost depends on the writes since the last call.
func (o *overlay) growth(t *table, stamp uint64) int {
	if o == nil {
		return 0
	}
	for ; t != nil && int(o.counted) < len(o.items); o.counted++ {
		cell, _, _ := t.get(stamp, o.items[o.counted].key)
		if cell != 0 {
			o.covered++
		}
	}
	return len(o.items) - int(o.removes) - int(o.covered)
}

func (o *overlay) hasWrites() bool { return o != nil && len(o.items) > int(o.undone) }

// writes returns an overlay that has writes as part of a write set.
func (o *overlay) writes(name string) MapWrites {
	m := MapWrites{Name: name}
	if len(o.items) == 1 {
		if w := o.items[0]; w.remove {
			m.Removes = [][]byte{w.key}
		} else {
			m.Writes = []Write{{w.key, w.value}}
		}
		return m
	}
	removes := int(o.removes)
	if n := len(o.items) - removes; n > 0 {
		m.Writes = make([]Write, 0, n)
	}
	if removes > 0 {
		m.Removes = make([][]byte, 0, removes)
	}
	for i := range o.items {
		w := &o.items[i]
		switch {
		case w.undone:
		case w.remove:
			m.Removes = append(m.Removes, w.key)
		default:
			m.Writes = append(m.Writes, Write{w.key, w.value})
		}
	}
	slices.SortFunc(m.Writes, func(a, b Write) int { return bytes.Compare(a.Key, b.Key) })
	slices.SortFunc(m.Removes, bytes.Compare)
	return m
}
