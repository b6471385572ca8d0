package historical

import (
	"cmp"
	"slices"
	"sync"

	"synod"
)

const (
	// signaturesMax and leavesMax limit the number of remembered signatures, and of the leaves in
	// their trees. A signature needs about 3 KB, and a leaf one byte.
	signaturesMax = 8192
	leavesMax     = 1 << 25
)

// signatureCache has the signatures that were verified last. Without it, each receipt would cost a
// hash for every transaction under its signature. It is safe for concurrent use.
type signatureCache struct {
	mu     sync.Mutex
	all    []*outlined // guarded by mu; ascending
	added  []*outlined // guarded by mu; the same, in the order in which they go
	leaves uint64      // guarded by mu; number of leaves of all signatures
}

func newSignatureCache() *signatureCache { return &signatureCache{} }

// place returns the position of a signature in all. The caller holds mu.
func (c *signatureCache) place(seqno synod.SeqNo) (int, bool) {
	return slices.BinarySearchFunc(c.all, seqno, func(s *outlined, seqno synod.SeqNo) int { return cmp.Compare(s.id.SeqNo, seqno) })
}

// after returns the first remembered signature after an entry, or nil.
func (c *signatureCache) after(seqno synod.SeqNo) *outlined {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, _ := c.place(seqno + 1); i < len(c.all) {
		return c.all[i]
	}
	return nil
}

func (c *signatureCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all, c.added, c.leaves = nil, nil, 0
}

func (c *signatureCache) put(s *outlined) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, found := c.place(s.id.SeqNo); found {
		c.remove(slices.Index(c.added, c.all[i]))
	}
	for len(c.added) > 0 && (len(c.added) >= signaturesMax || c.leaves+s.leaves() > leavesMax) {
		c.remove(0)
	}
	i, _ := c.place(s.id.SeqNo)
	c.all, c.added, c.leaves = slices.Insert(c.all, i, s), append(c.added, s), c.leaves+s.leaves()
}

// remove removes added[n]. The caller holds mu.
func (c *signatureCache) remove(n int) {
	s := c.added[n]
	i, _ := c.place(s.id.SeqNo)
	c.all, c.added, c.leaves = slices.Delete(c.all, i, i+1), slices.Delete(c.added, n, n+1), c.leaves-s.leaves()
}
