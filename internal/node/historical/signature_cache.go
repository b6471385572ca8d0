package historical

import (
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
	mu sync.Mutex
	// The fields below are guarded by mu. The slices have no pointers, because each put moves thousands
	// of elements, and the garbage collector would have to follow them all.
	all    map[synod.SeqNo]*outlined
	sorted []synod.SeqNo // the keys of all, ascending
	added  []synod.SeqNo // the same, in the order in which they go
	leaves uint64        // number of leaves of all signatures
}

func newSignatureCache() *signatureCache { return &signatureCache{all: map[synod.SeqNo]*outlined{}} }

// after returns the first remembered signature after an entry, or nil.
func (c *signatureCache) after(seqno synod.SeqNo) *outlined {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, _ := slices.BinarySearch(c.sorted, seqno+1); i < len(c.sorted) {
		return c.all[c.sorted[i]]
	}
	return nil
}

func (c *signatureCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.all)
	c.sorted, c.added, c.leaves = nil, nil, 0
}

func (c *signatureCache) put(s *outlined) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seqno := s.id.SeqNo
	if c.all[seqno] != nil {
		c.remove(slices.Index(c.added, seqno))
	}
	for len(c.added) > 0 && (len(c.added) >= signaturesMax || c.leaves+s.leaves() > leavesMax) {
		c.remove(0)
	}
	i, _ := slices.BinarySearch(c.sorted, seqno)
	c.sorted, c.added, c.leaves = slices.Insert(c.sorted, i, seqno), append(c.added, seqno), c.leaves+s.leaves()
	c.all[seqno] = s
}

// remove removes added[n]. The caller holds mu.
func (c *signatureCache) remove(n int) {
	seqno := c.added[n]
	i, _ := slices.BinarySearch(c.sorted, seqno)
	c.sorted, c.added, c.leaves = slices.Delete(c.sorted, i, i+1), slices.Delete(c.added, n, n+1), c.leaves-c.all[seqno].leaves()
	delete(c.all, seqno)
}
