package kv

// A row is one key with its value in a snapshot.
type row struct {
	pair
	seqno uint64
}

// A cursor reads the rows that a snapshot has in a span of a table. It reads them in batches, and
// holds no lock in between.
type cursor struct {
	table *table // nil if there are no rows after the batch
	rest  scan   // what comes after the batch
	batch []row
	next  int // position in batch

	looked int // number of cells that were read
}

// Batches grow, so that a short visit reads few cells, and a long one rarely takes the
// lock.
const (
	firstBatch = 16
	lastBatch  = 128
)

// peek returns the next row, or nil at the end. The row is valid until the next call.
func (c *cursor) peek() *row {
	for c.next == len(c.batch) {
		if c.table == nil {
			return nil
		}
		c.fill()
	}
	return &c.batch[c.next]
}

// take is peek, and passes the row.
func (c *cursor) take() *row {
	if c.next == len(c.batch) && c.peek() == nil {
		return nil
	}
	c.next++
	return &c.batch[c.next-1]
}

// fill reads the next batch. It looks at a limited number of cells, so the batch can be empty.
func (c *cursor) fill() {
	t, stamp := c.table, c.rest.stamp
	limit := min(firstBatch+c.looked, lastBatch)
	rows := c.batch[:0]
	if cap(rows) < limit {
		rows = make([]row, 0, limit)
	}
	looked := 0
	var last, unread *cell
	t.rlock()
	c.rest.run(t, func(at *cell) bool {
		if looked == limit {
			unread = at
			return false
		}
		looked++
		last = at
		if v := t.at(at, stamp); v != nil && !v.tomb {
			rows = append(rows, row{v.pair, v.seqno})
		}
		return true
	})
	switch {
	case unread == nil:
		c.table = nil
	case c.rest.direction == ascending:
		c.rest.from = unread.key()
	default:
		c.rest.to = last.key()
	}
	t.mu.RUnlock()
	c.batch, c.next = rows, 0
	c.looked += looked
}

// skipThrough passes all rows up to and including key, which is that of the next row or a later one.
func (c *cursor) skipThrough(key []byte) {
	for ; c.next < len(c.batch); c.next++ {
		if c.rest.direction.before(key, c.batch[c.next].key()) {
			return
		}
	}
	_, c.rest.span = c.rest.cut(key, c.rest.direction)
}
