package kv

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestOrderFindsKeysWithAnyPrefix lets a tree grow to three levels and shrink again. Its keys begin with
// each other, end with zeros, and share prefixes that are shorter and longer than a node keeps.
func TestOrderFindsKeysWithAnyPrefix(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6)) //nolint:gosec // a seeded test
	prefixes := []string{"", "\x00", "user/", "user/0000", strings.Repeat("p", prefixMax-2), strings.Repeat("p", 2*prefixMax), "\xff\xff"}
	anyKey := func() []byte {
		key := []byte(prefixes[random.IntN(len(prefixes))])
		for range random.IntN(9) {
			key = append(key, "\x00\x01p\xff"[random.IntN(4)])
		}
		return key
	}
	table := newTable("t")
	var sorted [][]byte
	check := func() {
		from := anyKey()
		at, _ := slices.BinarySearchFunc(sorted, from, bytes.Compare)
		if got := table.order.root.rank(&table.cells, from); got != at {
			t.Fatalf("%d of %d keys are below %q, but the tree finds %d", at, len(sorted), from, got)
		}
	}
	for range 2 {
		for len(sorted) < 2*treeWidth*treeWidth {
			key := anyKey()
			at, found := slices.BinarySearchFunc(sorted, key, bytes.Compare)
			if !found {
				sorted = slices.Insert(sorted, at, key)
				table.push(key, nil, false, 1, 1, new(int))
			}
			check()
		}
		for len(sorted) > 1 {
			at := random.IntN(len(sorted)) * random.IntN(2) // often the first key, which inner nodes have too
			table.drop(table.find(sorted[at]))
			sorted = slices.Delete(sorted, at, at+1)
			check()
		}
	}
}

// rank returns the number of keys below key, as search finds it.
func (nd *treeNode) rank(cells *slab[cell], key []byte) int {
	if nd.kids == nil {
		i, _ := nd.search(cells, key)
		return i
	}
	i := nd.child(cells, key)
	below := nd.kids[i].rank(cells, key)
	for _, kid := range nd.kids[:i] {
		below += kid.keys()
	}
	return below
}

func (nd *treeNode) keys() (n int) {
	if nd.kids == nil {
		return nd.n
	}
	for _, kid := range nd.kids[:nd.n] {
		n += kid.keys()
	}
	return n
}
