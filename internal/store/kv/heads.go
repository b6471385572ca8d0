package kv

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// prefixMax is the longest prefix that a node of the order keeps, in bytes. With it, a node fills a size
// class of the allocator.
const prefixMax = 31

// heads has enough of the keys of a node for most comparisons. In a large table, each comparison with a
// whole key misses the processor's cache twice, and that was the largest cost of a new key.
type heads struct {
	prefix [prefixMax]byte // all keys of the node begin with its first size bytes
	size   uint8
	of     [treeWidth]uint32 // for each key, the next four bytes, filled up with zeros
}

// span makes the prefix as long as the lowest and the highest key allow. All heads must then be set again.
func (h *heads) span(lowest, highest []byte) {
	h.size = 0
	for i := range min(len(lowest), len(highest), prefixMax) {
		if lowest[i] != highest[i] {
			break
		}
		h.prefix[i] = lowest[i]
		h.size++
	}
}

// set sets the head at a position. It returns false if the key lacks the prefix.
func (h *heads) set(i int, key []byte) bool {
	rest, ok := bytes.CutPrefix(key, h.prefix[:h.size])
	h.of[i] = headOf(rest)
	return ok
}

func headOf(rest []byte) uint32 {
	var head [4]byte
	copy(head[:], rest)
	return binary.BigEndian.Uint32(head[:])
}

// narrow returns the positions among the first n that only whole keys can tell from key. The keys before lo
// are below key, and those from hi on are above it.
func (h *heads) narrow(n int, key []byte) (lo, hi int) {
	prefix := h.prefix[:h.size]
	rest, ok := bytes.CutPrefix(key, prefix)
	switch {
	case ok:
	case bytes.Compare(key, prefix) < 0:
		return 0, 0
	default:
		return n, n
	}
	head := headOf(rest)
	lo, _ = slices.BinarySearch(h.of[:n], head)
	hi = lo
	for hi < n && h.of[hi] == head {
		hi++
	}
	return lo, hi
}
