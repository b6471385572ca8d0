package browse

import (
	"bytes"
	"context"
	"slices"

	"synod"
)

// scan visits the records of several runs in order, for as long as visit returns true. It visits those whose
// keys begin with prefix, from the key from on.
func scan(ctx context.Context, runs []*run, prefix, from []byte, visit func(*cursor) (bool, error)) error {
	var heap []*cursor // the lowest record is first
	for _, r := range runs {
		c := &cursor{run: r}
		err := c.seek(from)
		if err != nil {
			return err
		}
		if !c.ended() {
			heap = append(heap, c)
		}
	}
	slices.SortFunc(heap, func(a, b *cursor) int { return a.compare(&b.record) })
	for len(heap) > 0 && bytes.HasPrefix(heap[0].key, prefix) {
		c := heap[0]
		more, err := visit(c)
		if err != nil || !more {
			return err
		}
		err = c.next()
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		if c.ended() {
			heap[0] = heap[len(heap)-1]
			heap = heap[:len(heap)-1]
		}
		sink(heap)
	}
	return nil
}

// sink moves the first element of a binary heap down to its place.
func sink(heap []*cursor) {
	for parent, child := 0, 1; child < len(heap); parent, child = child, 2*child+1 {
		if child+1 < len(heap) && heap[child+1].compare(&heap[child].record) < 0 {
			child++
		}
		if heap[parent].compare(&heap[child].record) <= 0 {
			return
		}
		heap[parent], heap[child] = heap[child], heap[parent]
	}
}

// newestAt finds for each key the write that was in force after a transaction. It sees the writes in the order of a scan.
type newestAt struct {
	seqno synod.SeqNo
	found []byte // the last key for which it has found one
}

// finds takes the next record, and reports whether it is that write.
func (n *newestAt) finds(r *record) bool {
	if r.seqno > n.seqno || bytes.Equal(r.key, n.found) {
		return false
	}
	n.found = append(n.found[:0], r.key...)
	return true
}
