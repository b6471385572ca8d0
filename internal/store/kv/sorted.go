package kv

import (
	"bytes"
	"slices"
)

// sortedWrites is a copy of an overlay in a table of its own, for walks. The table keeps the keys
// in order, and its versions hide later writes from a running walk. A transaction that does not
// walk over a map after writing to it makes no such copy.
type sortedWrites struct {
	table     *table
	stamp     uint64
	copied    int   // the table has the keys of overlay.items[:copied]
	stale     []int // positions of those that were written again since
	shortcuts map[shortcutStart]shortcut
}

// cursor returns the rows that the writes so far have set in a span.
func (o *overlay) cursor(s span, d direction) cursor {
	if len(o.items) > smallOverlay || slices.ContainsFunc(o.items, own.large) {
		sorted := o.sort()
		return cursor{table: sorted.table, rest: scan{s, d, sorted.stamp}}
	}
	// To sort a few small writes for each walk costs less than to make a table.
	var rows []row
	for _, w := range o.items {
		if !w.remove && s.has(w.key) {
			rows = append(rows, row{pair: newPair(w.key, w.value)})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return int(d) * bytes.Compare(a.key(), b.key()) })
	return cursor{batch: rows}
}

// smallWrite is the number of bytes up to which a write may be copied for each walk.
const smallWrite = 512

func (w own) large() bool { return len(w.key)+len(w.value) > smallWrite }

// sort brings the sorted copy up to date. Its cost depends on the writes since the last call.
func (o *overlay) sort() *sortedWrites {
	if o.sorted == nil {
		o.sorted = &sortedWrites{table: newTable(""), shortcuts: map[shortcutStart]shortcut{}}
	}
	s := o.sorted
	s.stamp++
	for _, i := range s.stale {
		s.add(&o.items[i])
	}
	s.stale = s.stale[:0]
	for ; s.copied < len(o.items); s.copied++ {
		s.add(&o.items[s.copied])
	}
	return s
}

func (s *sortedWrites) add(w *own) {
	w.copied = true
	if w.remove && s.table.find(w.key) == 0 {
		return
	}
	var ignored int
	s.table.push(w.key, w.value, w.remove, s.stamp, 0, &ignored)
}
