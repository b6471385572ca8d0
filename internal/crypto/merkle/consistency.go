package merkle

import (
	"fmt"
	"math/bits"
)

// Subtree names a complete subtree: the one with this index among those of 2^Level leaves.
type Subtree struct {
	Level int
	Index uint64
}

// Last returns the index of the subtree's last leaf.
func (s Subtree) Last() uint64 { return (s.Index+1)<<s.Level - 1 }

// Subtree returns the hash of a complete subtree. A tree has at least those whose last leaf is
// in MinIndex..MaxIndex.
func (t *Tree) Subtree(s Subtree) (Hash, bool) {
	if s.Level >= len(t.levels) {
		return Hash{}, false
	}
	l := &t.levels[s.Level]
	if s.Index < l.first || s.Index >= l.end() {
		return Hash{}, false
	}
	return *l.at(s.Index), true
}

// Consistency proves that the tree of the first m leaves is a prefix of the tree of n leaves.
// It is the proof of RFC 9162, section 2.1.4, but never omits its first hash, so that it yields
// both roots. It begins with the last complete subtree of the older tree, and goes on with
// that subtree's path to the newer root.
type Consistency []Hash

// ConsistencyMax is the largest number of hashes in a Consistency.
const ConsistencyMax = 65

// ProveConsistency returns the proof between the sizes m and n, where 0 < m < n. It calls get
// at most twice for each level, and passes on its error.
func ProveConsistency(m, n uint64, get func(Subtree) (Hash, error)) (Consistency, error) {
	if m == 0 || m >= n {
		return nil, fmt.Errorf("%w: consistency of the sizes %d and %d", ErrRange, m, n)
	}
	first := lastSubtree(m)
	hash, err := get(first)
	if err != nil {
		return nil, err
	}
	path, err := ProvePath(first, n, get)
	if err != nil {
		return nil, err
	}
	proof := append(make(Consistency, 0, len(path)+1), hash)
	for _, step := range path {
		proof = append(proof, step.Hash)
	}
	return proof, nil
}

// ProvePath returns the path from a subtree, such as a leaf, to the root of n leaves that include it. It calls
// get at most twice for each level, and passes on its error.
func ProvePath(of Subtree, n uint64, get func(Subtree) (Hash, error)) (path Path, err error) {
	for _, s := range siblings(of, n) {
		step := Step{Left: s.Index&1 == 0}
		if s.Index < n>>s.Level {
			step.Hash, err = get(s)
		} else {
			step.Hash, err = rightEdge(n, s.Level, get)
		}
		if err != nil {
			return nil, err
		}
		path = append(path, step)
	}
	return path, nil
}

// Roots returns the roots of the sizes m and n that the proof yields. ok is false unless
// 0 < m < n and the proof has the length for these sizes. The sizes decide the place of every
// hash. So if newer is a true root, older is the true root of its first m leaves.
func (p Consistency) Roots(m, n uint64) (older, newer Hash, ok bool) {
	if m == 0 || m >= n {
		return older, newer, false
	}
	path := siblings(lastSubtree(m), n)
	if len(p) != 1+len(path) {
		return older, newer, false
	}
	older, newer = p[0], p[0]
	for i, s := range path {
		if hash := &p[i+1]; s.Index&1 == 0 {
			older, newer = join(hash, &older), join(hash, &newer)
		} else {
			newer = join(&newer, hash)
		}
	}
	return older, newer, true
}

// lastSubtree returns the largest complete subtree that ends a tree of this size.
func lastSubtree(size uint64) Subtree {
	level := bits.TrailingZeros64(size)
	return Subtree{level, size>>level - 1}
}

// siblings returns the siblings between a subtree and the root of n leaves. One of them can be incomplete.
func siblings(of Subtree, n uint64) []Subtree {
	var path []Subtree
	for k, i := of.Level, of.Index; (n-1)>>k != 0; k, i = k+1, i>>1 {
		if i^1 <= (n-1)>>k {
			path = append(path, Subtree{k, i ^ 1})
		}
	}
	return path
}

// RootOf returns the root of n leaves, where 0 < n. It calls get at most once for each level, and passes on its error.
func RootOf(n uint64, get func(Subtree) (Hash, error)) (Hash, error) {
	return rightEdge(n, bits.Len64(n), get)
}

// rightEdge returns the incomplete node at the end of a level, in the tree of n leaves.
func rightEdge(n uint64, level int, get func(Subtree) (Hash, error)) (Hash, error) {
	last := lastSubtree(n)
	edge, err := get(last)
	for k := last.Level + 1; k < level && err == nil; k++ {
		if n>>k&1 == 1 {
			var left Hash
			left, err = get(Subtree{k, n>>k - 1})
			edge = join(&left, &edge)
		}
	}
	return edge, err
}

// Consistency returns the proof between the sizes m and n. It fails with ErrRange unless 0 < m < n
// and the tree has the hashes, as it does if MinIndex <= m and n <= MaxIndex+1.
func (t *Tree) Consistency(m, n uint64) (Consistency, error) {
	return ProveConsistency(m, n, func(s Subtree) (Hash, error) {
		hash, ok := t.Subtree(s)
		if !ok {
			return hash, rangeError(s.Last(), t.min, t.MaxIndex())
		}
		return hash, nil
	})
}
