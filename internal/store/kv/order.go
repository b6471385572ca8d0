package kv

import "bytes"

// order keeps the cells of a table in ascending order of their keys. It is a B+ tree of
// cell numbers and copies only a few bytes of each key. An inner node has the first cell of each child.
type order struct {
	root *treeNode
	size int
}

const (
	treeWidth = 64
	treeLow   = treeWidth / 4     // a node with fewer elements is merged, if possible
	treeMerge = treeWidth * 3 / 4 // maximum size of a node after a merge
)

type treeNode struct {
	n    int
	ids  [treeWidth]uint32     // cells; in an inner node, the first cell of each child
	kids *[treeWidth]*treeNode // nil in a leaf

	// emptySince is a stamp since which all keys below the node are deleted, or 0. Their cells stay
	// until no snapshot needs them, and scans of later snapshots pass them in one step.
	emptySince uint64

	heads heads
}

// search returns the first position whose key is not below key.
func (nd *treeNode) search(cells *slab[cell], key []byte) (int, bool) {
	lo, hi := nd.heads.narrow(nd.n, key)
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		switch c := cells.at(nd.ids[mid]); bytes.Compare(c.key(), key) {
		case 0:
			return mid, true
		case -1:
			lo = mid + 1
		default:
			hi = mid
		}
	}
	return lo, false
}

// set puts a cell at a position below n.
func (nd *treeNode) set(cells *slab[cell], i int, id uint32) {
	nd.ids[i] = id
	fits := nd.heads.set(i, cells.at(id).key())
	if !fits {
		nd.makeHeads(cells)
	}
}

// follow updates the first cell of a child that may have changed.
func (nd *treeNode) follow(cells *slab[cell], i int) {
	if first := nd.kids[i].ids[0]; first != nd.ids[i] {
		nd.set(cells, i, first)
	}
}

// makeHeads computes all heads again, with the longest prefix. The node must not be empty.
func (nd *treeNode) makeHeads(cells *slab[cell]) {
	nd.heads.span(cells.at(nd.ids[0]).key(), cells.at(nd.ids[nd.n-1]).key())
	for i, id := range nd.ids[:nd.n] {
		nd.heads.set(i, cells.at(id).key())
	}
}

// child returns which child covers key.
func (nd *treeNode) child(cells *slab[cell], key []byte) int {
	i, found := nd.search(cells, key)
	if !found && i > 0 {
		i--
	}
	return i
}

// insert adds a cell whose key is not in the tree.
func (o *order) insert(cells *slab[cell], id uint32) {
	if o.root == nil {
		o.root = &treeNode{}
	}
	o.size++
	key := cells.at(id).key()
	if split := o.root.insert(cells, id, key, true); split != nil {
		root := &treeNode{n: 2, kids: new([treeWidth]*treeNode)}
		root.ids[0], root.ids[1] = o.root.ids[0], split.ids[0]
		root.kids[0], root.kids[1] = o.root, split
		root.makeHeads(cells)
		o.root = root
	}
}

// insert returns the new right neighbour if the node was split. rightmost means that this
// level has no node to the right.
func (nd *treeNode) insert(cells *slab[cell], id uint32, key []byte, rightmost bool) *treeNode {
	var right *treeNode
	if nd.kids == nil {
		i, _ := nd.search(cells, key)
		right = nd.put(cells, i, id, nil, rightmost)
	} else {
		i := nd.child(cells, key)
		split := nd.kids[i].insert(cells, id, key, rightmost && i == nd.n-1)
		nd.follow(cells, i)
		if split != nil {
			right = nd.put(cells, i+1, split.ids[0], split, rightmost)
		}
	}
	if right != nil {
		right.summarize(cells)
	}
	if right != nil || nd.emptySince != 0 {
		nd.summarize(cells)
	}
	return right
}

func (nd *treeNode) put(cells *slab[cell], i int, id uint32, kid *treeNode, rightmost bool) *treeNode {
	if nd.n < treeWidth {
		nd.putAt(cells, i, id, kid)
		return nil
	}
	right := &treeNode{}
	if nd.kids != nil {
		right.kids = new([treeWidth]*treeNode)
	}
	if rightmost && i == nd.n {
		// Ascending keys leave full nodes behind, not half-full ones.
		right.putAt(cells, 0, id, kid)
		nd.makeHeads(cells)
		return right
	}
	half := treeWidth / 2
	right.take(cells, nd, half)
	nd.makeHeads(cells)
	if i <= half {
		nd.putAt(cells, i, id, kid)
	} else {
		right.putAt(cells, i-half, id, kid)
	}
	return right
}

func (nd *treeNode) putAt(cells *slab[cell], i int, id uint32, kid *treeNode) {
	copy(nd.ids[i+1:nd.n+1], nd.ids[i:nd.n])
	copy(nd.heads.of[i+1:nd.n+1], nd.heads.of[i:nd.n])
	if nd.kids != nil {
		copy(nd.kids[i+1:nd.n+1], nd.kids[i:nd.n])
		nd.kids[i] = kid
	}
	nd.n++
	nd.set(cells, i, id)
}

// take appends the elements of from, beginning at position i.
func (nd *treeNode) take(cells *slab[cell], from *treeNode, i int) {
	k := copy(nd.ids[nd.n:], from.ids[i:from.n])
	if nd.kids != nil {
		copy(nd.kids[nd.n:], from.kids[i:from.n])
		clear(from.kids[i:from.n])
	}
	nd.n += k
	from.n = i
	nd.makeHeads(cells)
}

// remove removes the cell with this key. The key must exist.
func (o *order) remove(cells *slab[cell], key []byte) {
	o.size--
	o.root.remove(cells, key)
	for o.root.kids != nil && o.root.n == 1 {
		o.root = o.root.kids[0]
	}
}

func (nd *treeNode) remove(cells *slab[cell], key []byte) {
	if nd.kids == nil {
		i, found := nd.search(cells, key)
		if !found {
			panic("kv: a cell is missing from the order")
		}
		nd.removeAt(i)
		return
	}
	i := nd.child(cells, key)
	kid := nd.kids[i]
	kid.remove(cells, key)
	switch {
	case kid.n == 0:
		nd.removeAt(i)
		return
	case kid.n < treeLow:
		if i+1 < nd.n && kid.n+nd.kids[i+1].n <= treeMerge {
			kid.take(cells, nd.kids[i+1], 0)
			kid.summarize(cells)
			nd.removeAt(i + 1)
		} else if i > 0 && nd.kids[i-1].n+kid.n <= treeMerge {
			nd.kids[i-1].take(cells, kid, 0)
			nd.kids[i-1].summarize(cells)
			nd.removeAt(i)
			return
		}
	}
	nd.follow(cells, i)
}

func (nd *treeNode) removeAt(i int) {
	copy(nd.ids[i:], nd.ids[i+1:nd.n])
	copy(nd.heads.of[i:], nd.heads.of[i+1:nd.n])
	if nd.kids != nil {
		copy(nd.kids[i:], nd.kids[i+1:nd.n])
		nd.kids[nd.n-1] = nil
	}
	nd.n--
}

// refresh updates emptySince on the path to a key that was deleted, or is present again.
func (nd *treeNode) refresh(cells *slab[cell], key []byte) {
	if nd.kids != nil {
		nd.kids[nd.child(cells, key)].refresh(cells, key)
	}
	nd.summarize(cells)
}

// summarize sets emptySince from the node's elements. It begins at the end: a write set deletes
// in ascending order, so a key that is still present is found there at once.
func (nd *treeNode) summarize(cells *slab[cell]) {
	nd.emptySince = 0
	var newest uint64
	for i := nd.n - 1; i >= 0; i-- {
		var since uint64
		if nd.kids != nil {
			since = nd.kids[i].emptySince
		} else if c := cells.at(nd.ids[i]); c.tomb {
			since = c.stamp
		}
		if since == 0 {
			return
		}
		newest = max(newest, since)
	}
	nd.emptySince = newest
}
