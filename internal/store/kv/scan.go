package kv

// A scan selects the cells of a span, in one direction. It may leave out keys that are deleted now
// and were already deleted at stamp.
type scan struct {
	span
	direction direction
	stamp     uint64
}

// run visits the cells until visit returns false. The caller holds the table's mu, or is the writer.
func (s scan) run(t *table, visit func(c *cell) bool) {
	if t.order.root != nil {
		s.node(&t.cells, t.order.root, visit)
	}
}

// node reports whether the scan goes on.
func (s scan) node(cells *slab[cell], nd *treeNode, visit func(c *cell) bool) bool {
	if nd.emptySince != 0 && nd.emptySince <= s.stamp {
		return true
	}
	first, last := nd.within(cells, s.span)
	i := first
	if s.direction == descending {
		i = last
	}
	for ; first <= i && i <= last; i += int(s.direction) {
		if nd.kids == nil {
			if !visit(cells.at(nd.ids[i])) {
				return false
			}
			continue
		}
		// Only the outer children can have keys outside the span.
		inner := s
		if i > first {
			inner.from = nil
		}
		if i < last {
			inner.to = nil
		}
		if !inner.node(cells, nd.kids[i], visit) {
			return false
		}
	}
	return true
}

// within returns the first and the last position that can have keys of the span.
func (nd *treeNode) within(cells *slab[cell], s span) (first, last int) {
	switch {
	case s.from == nil:
	case nd.kids == nil:
		first, _ = nd.search(cells, s.from)
	default:
		first = nd.child(cells, s.from)
	}
	end := nd.n
	if s.to != nil {
		end, _ = nd.search(cells, s.to)
	}
	return first, end - 1
}
