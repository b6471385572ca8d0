package kv

// A walk merges the rows of a snapshot with the writes that the transaction had made when the walk
// began. A row of the snapshot is covered if one of these writes has its key.
type walk struct {
	stored  cursor
	written cursor
	own     *overlay
	keys    int  // number of keys in own when the walk began
	ahead   *row // the next row of stored, once it is known not to be covered
}

// A shortcut leads from a covered row over the covered rows that follow it. Without shortcuts, a
// transaction that empties a queue would pass all its deletions for each new head.
type shortcut struct {
	last []byte // key of the last of these rows
	keys int    // walk.keys of the walk that found it; an earlier walk can still see some of the rows
}

// A shortcutStart is a position in overlay.items, and the direction from there.
type shortcutStart struct {
	position  int
	direction direction
}

func (tx *Tx) newWalk(m *txMap, s span, d direction) walk {
	w := walk{stored: cursor{table: m.table, rest: scan{s, d, tx.place.stamp}}}
	if m.own != nil {
		w.written = m.own.cursor(s, d)
		w.own, w.keys = m.own, len(m.own.items)
	}
	return w
}

// next returns the next row, or nil at the end. The row is valid until the next call.
func (w *walk) next() *row {
	if w.own == nil {
		return w.stored.take()
	}
	if w.ahead == nil {
		w.ahead = w.skipCovered()
	}
	written := w.written.peek()
	if w.ahead == nil || written != nil && w.stored.rest.direction.before(written.key(), w.ahead.key()) {
		return w.written.take()
	}
	w.ahead = nil
	return w.stored.take()
}

// skipCovered moves to the next row of the snapshot that is not covered, and returns it or nil.
func (w *walk) skipCovered() *row {
	var shortcuts map[shortcutStart]shortcut // a few writes need none
	if w.own.sorted != nil {
		shortcuts = w.own.sorted.shortcuts
	}
	var passed []shortcutStart
	var last []byte
	r := w.stored.peek()
	for ; r != nil; r = w.stored.peek() {
		start := shortcutStart{w.own.position(r.key()), w.stored.rest.direction}
		if start.position < 0 || start.position >= w.keys {
			break
		}
		passed = append(passed, start)
		last = r.key()
		if known, ok := shortcuts[start]; ok && known.keys <= w.keys {
			last = known.last
		}
		w.stored.skipThrough(last)
	}
	if len(passed) > 1 && shortcuts != nil {
		for _, start := range passed {
			shortcuts[start] = shortcut{last, w.keys}
		}
	}
	return r
}
