package historical

import (
	"slices"
	"sync"

	"synod"
)

const (
	// signaturesMax and leavesMax limit the number of signatures in a cache, and of the leaves in
	// their trees. A signature needs about 3 KB, and a leaf one byte.
	signaturesMax = 8192
	leavesMax     = 1 << 25
	// manyLeaves is the number of leaves from which a signature is large.
	manyLeaves = 512
	// largeMax replaces signaturesMax for large signatures.
	largeMax = 2 * signaturesMax
	// signatureBytesMax is the memory of both caches at these limits. They scale with Config.SignatureBytes.
	signatureBytesMax = (signaturesMax+largeMax)*3<<10 + leavesMax
)

// signatureCaches keeps large signatures apart. A ledger can have millions of small ones, which cost little to
// verify again, and would push the large ones out.
type signatureCaches struct{ small, large *signatureCache }

// newSignatureCaches takes Config.SignatureBytes.
func newSignatureCaches(bytes int64) signatureCaches {
	part := func(most int64) int { return int(most * bytes / signatureBytesMax) }
	return signatureCaches{newSignatureCache(part(signaturesMax), part(leavesMax)), newSignatureCache(part(largeMax), part(leavesMax))}
}

// after returns the first remembered signature after an entry, or nil.
func (c signatureCaches) after(seqno synod.SeqNo) *outlined {
	small, large := c.small.after(seqno), c.large.after(seqno)
	if small == nil || large != nil && large.id.SeqNo < small.id.SeqNo {
		return large
	}
	return small
}

func (c signatureCaches) put(s *outlined) {
	if s.leaves() >= manyLeaves {
		c.large.put(s)
	} else {
		c.small.put(s)
	}
}

func (c signatureCaches) clear() {
	c.small.clear()
	c.large.clear()
}

// signatureCache has the signatures that were verified last. Without it, each receipt would cost a
// hash for every transaction under its signature. It is safe for concurrent use.
type signatureCache struct {
	most       int // signatures
	mostLeaves uint64

	mu sync.Mutex
	// The fields below are guarded by mu. The slices have no pointers, because each put moves thousands
	// of elements, and the garbage collector would have to follow them all.
	all    map[synod.SeqNo]*outlined
	sorted []synod.SeqNo // the keys of all, ascending
	added  []synod.SeqNo // the same, in the order in which they go
	leaves uint64        // number of leaves of all signatures
}

func newSignatureCache(most, leaves int) *signatureCache {
	return &signatureCache{most: most, mostLeaves: uint64(leaves), all: map[synod.SeqNo]*outlined{}} //nolint:gosec // it is positive
}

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
	for len(c.added) > 0 && (len(c.added) >= c.most || c.leaves+s.leaves() > c.mostLeaves) {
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
