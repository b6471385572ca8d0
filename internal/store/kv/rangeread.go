package kv

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
)

// A rangeRead is a part of a map that a transaction read.
type rangeRead struct {
	of uint32 // position in Tx.maps
	span
}

func (tx *Tx) recordRange(mapName string, s span) {
	m := tx.use(mapName)
	if m.whole || tx.blind || s.empty() {
		return
	}
	m.whole = s.whole()
	tx.ranges = append(tx.ranges, rangeRead{m.place, s})
	if len(tx.ranges) > 2*tx.merged+manyReads {
		tx.mergeRanges()
	}
}

// mergeRanges sorts the ranges by map and key, and joins those that overlap. Then the writer checks
// each key once, however often it was read.
func (tx *Tx) mergeRanges() {
	if tx.merged == len(tx.ranges) {
		return
	}
	slices.SortFunc(tx.ranges, func(a, b rangeRead) int {
		return cmp.Or(cmp.Compare(a.of, b.of), bytes.Compare(a.from, b.from))
	})
	merged := tx.ranges[:1]
	for _, r := range tx.ranges[1:] {
		last := &merged[len(merged)-1]
		switch {
		case r.of != last.of || !last.endsAbove(r.from):
			merged = append(merged, r)
		case last.to != nil && r.endsAbove(last.to):
			last.to = r.to
		}
	}
	tx.ranges, tx.merged = merged, len(merged)
}

// checkRanges is the part of Check for ranges.
func (s *Store) checkRanges(tx *Tx) error {
	tx.mergeRanges()
	for rest := tx.ranges; len(rest) > 0; {
		m := &tx.maps[rest[0].of]
		n := sort.Search(len(rest), func(i int) bool { return rest[i].of > m.place })
		if s.rangesChanged(m, rest[:n], tx.place.stamp) {
			return &ConflictError{Map: m.name}
		}
		rest = rest[n:]
	}
	return nil
}

// walkedWrites is the maximum number of recent writes that are compared with a map's ranges. If
// there are more, the keys of the ranges are checked instead.
const walkedWrites = 1024

// rangesChanged reports whether a key in the merged ranges of one map was written after stamp.
func (s *Store) rangesChanged(m *txMap, ranges []rangeRead, stamp uint64) bool {
	t := s.writtenSince(m, stamp)
	if t == nil {
		return false
	}
	if m.whole {
		return true
	}
	n, ok := s.writesSince(stamp)
	if !ok || n > walkedWrites {
		return slices.ContainsFunc(ranges, func(r rangeRead) bool { return t.changed(r.span, stamp) })
	}
	for i := s.writes.len() - n; i < s.writes.len(); i++ {
		if w := s.writes.at(i); w.table == t && inRanges(ranges, t.cells.at(w.cell).key()) {
			return true
		}
	}
	return false
}

func inRanges(merged []rangeRead, key []byte) bool {
	i := sort.Search(len(merged), func(i int) bool { return merged[i].endsAbove(key) })
	return i < len(merged) && merged[i].has(key)
}

// changed reports whether a key of the span was written after stamp. Only the writer calls it.
func (t *table) changed(s span, stamp uint64) bool {
	changed := false
	scan{s, ascending, stamp}.run(t, func(c *cell) bool {
		changed = c.stamp > stamp
		return !changed
	})
	return changed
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
