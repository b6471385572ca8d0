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
	r := c.peek()
	if r != nil {
		c.next++
	}
	return r
}

// fill reads the next batch. It looks at a limited number of cells, so the batch can be empty.
func (c *cursor) fill() {
	t := c.table
	left := min(firstBatch+c.looked, lastBatch)
	c.batch, c.next = c.batch[:0], 0
	var last []byte
	t.rlock()
	if cap(c.batch) < left {
		c.batch = make([]row, 0, min(left, t.order.size))
	}
	c.rest.run(t, func(at *cell) bool {
		if v := t.at(at, c.rest.stamp); v != nil && !v.tomb {
			c.batch = append(c.batch, row{v.pair, v.seqno})
		}
		last = at.key()
		c.looked++
		left--
		return left > 0
	})
	t.mu.RUnlock()
	if left > 0 {
		c.table = nil
		return
	}
	_, c.rest.span = c.rest.cut(last, c.rest.direction)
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
