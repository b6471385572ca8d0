package historical

import (
	"math/bits"
	"sync"

	"synod"
	"synod/internal/crypto/merkle"
)

const (
	// provenLevels is the number of the tree's top levels whose hashes are remembered.
	provenLevels = 15
	// provenMax is the maximum number of remembered hashes, with those of leaves. They need about 7 MB.
	provenMax = 100_000
)

// proven has hashes of complete subtrees that have led to a committed root of the node's own tree. Only a
// catch-up can change them, so each call names the last one. It is safe for concurrent use.
type proven struct {
	mu      sync.Mutex
	skipped uint64                         // guarded by mu
	lowest  int                            // guarded by mu; the lowest level that is remembered, besides leaves
	hashes  map[merkle.Subtree]merkle.Hash // guarded by mu
}

// above returns the smallest proven subtree with an entry.
func (p *proven) above(skipped uint64, seqno synod.SeqNo) (s merkle.Subtree, hash merkle.Hash, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for level := 0; level <= p.lowest+provenLevels && p.skipped == skipped && !ok; level++ {
		s = merkle.Subtree{Level: level, Index: uint64(seqno) >> level}
		hash, ok = p.hashes[s]
	}
	return s, hash, ok
}

// add remembers a leaf and its verified path, in a tree or subtree that ends with last.
func (p *proven) add(skipped uint64, seqno, last synod.SeqNo, hash merkle.Hash, path merkle.Path) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hashes == nil || p.skipped != skipped || len(p.hashes) >= provenMax {
		p.skipped, p.hashes = skipped, map[merkle.Subtree]merkle.Hash{}
	}
	p.lowest = max(p.lowest, bits.Len64(uint64(last))-provenLevels)
	s := merkle.Subtree{Index: uint64(seqno)}
	p.hashes[s] = hash
	for level, step := range path {
		sibling := merkle.Subtree{Level: level, Index: s.Index ^ 1}
		if sibling.Last() > uint64(last) {
			return // from here on, hashes change when the ledger grows
		}
		s, hash = merkle.Subtree{Level: level + 1, Index: s.Index >> 1}, path[level:level+1].Root(hash)
		if level >= p.lowest {
			p.hashes[sibling], p.hashes[s] = step.Hash, hash
		}
	}
}
