package merkle

import (
	"crypto/sha256"
	"errors"
	"math/bits"
	"slices"
	"testing"
)

// split, rfcRoot and rfcProof are the recursive definitions of RFC 9162, sections 2.1.1 and 2.1.4.1.
// In rfcProof the flag b is always false, so the first hash is never omitted.
func split(n int) int {
	k := 1
	for 2*k < n {
		k *= 2
	}
	return k
}

func rfcRoot(d []Hash) Hash {
	if len(d) == 1 {
		return d[0]
	}
	left, right := rfcRoot(d[:split(len(d))]), rfcRoot(d[split(len(d)):])
	return sha256.Sum256(append(left[:], right[:]...))
}

func rfcProof(m int, d []Hash) Consistency {
	switch k := split(len(d)); {
	case m == len(d):
		return Consistency{rfcRoot(d)}
	case m <= k:
		return append(rfcProof(m, d[:k]), rfcRoot(d[k:]))
	default:
		return append(rfcProof(m-k, d[k:]), rfcRoot(d[:k]))
	}
}

func treeOf64() (*Tree, []Hash) {
	tree, d := New(), []Hash{{}}
	for i := range byte(63) {
		d = append(d, sha256.Sum256([]byte{i}))
		tree.Append(d[i+1])
	}
	return tree, d
}

func TestConsistencyIsThatOfRFC9162(t *testing.T) {
	tree, d := treeOf64()
	for m := uint64(1); m < 64; m++ {
		tree.FlushTo(m) // the promise of Tree.Consistency holds from MinIndex on
		for n := m + 1; n <= 64; n++ {
			proof, err := tree.Consistency(m, n)
			if want := rfcProof(int(m), d[:n]); err != nil || !slices.Equal(proof, want) {
				t.Fatalf("%d to %d: got %x, %v, want %x", m, n, proof, err, want)
			}
			older, newer, ok := proof.Roots(m, n)
			if !ok || older != rfcRoot(d[:m]) || newer != rfcRoot(d[:n]) {
				t.Fatalf("%d to %d: got other roots than the tree's", m, n)
			}
			for i := range proof {
				proof[i][0]++
				if _, changed, _ := proof.Roots(m, n); changed == newer {
					t.Fatalf("%d to %d: the newer root does not depend on hash %d", m, n, i)
				}
				proof[i][0]--
			}
			for _, wrong := range []Consistency{proof[1:], append(proof, Hash{})} {
				if _, _, ok := wrong.Roots(m, n); ok {
					t.Fatalf("%d to %d: %d hashes are accepted, want only %d", m, n, len(wrong), len(proof))
				}
			}
		}
	}
}

func TestConsistencyRefusesSizesOutOfRange(t *testing.T) {
	tree, _ := treeOf64()
	tree.FlushTo(40)
	for _, s := range [][2]uint64{{0, 50}, {50, 50}, {51, 50}, {50, 65}, {3, 50}, {50, 1<<64 - 1}} {
		if _, err := tree.Consistency(s[0], s[1]); !errors.Is(err, ErrRange) {
			t.Errorf("%d to %d: got %v, want ErrRange", s[0], s[1], err)
		}
	}
}

func TestConsistencyOfHugeTreesNeedsFewSubtrees(t *testing.T) {
	for _, s := range [][2]uint64{{1, 1<<64 - 1}, {1 << 63, 1<<64 - 1}, {1<<64 - 2, 1<<64 - 1}, {12345, 1<<40 - 1}} {
		calls := 0
		proof, err := ProveConsistency(s[0], s[1], func(Subtree) (Hash, error) { calls++; return Hash{}, nil })
		if _, _, ok := proof.Roots(s[0], s[1]); err != nil || !ok || len(proof) > ConsistencyMax || calls > 2*bits.Len64(s[1]) {
			t.Errorf("%d to %d: got %d hashes from %d subtrees, %v", s[0], s[1], len(proof), calls, err)
		}
	}
}
