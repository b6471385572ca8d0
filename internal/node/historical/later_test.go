package historical

import (
	"crypto/sha256"
	"math/bits"
	"slices"
	"testing"

	"synod/internal/crypto/merkle"
)

func TestLongPathMatchesTheTreeInLogarithmicReads(t *testing.T) {
	tree := merkle.New()
	for last := uint64(1); last < 70; last++ {
		tree.Append(sha256.Sum256([]byte{byte(last)}))
		for i := range last + 1 {
			edges := 0
			got, err := longPath(i, last, func(at uint64) (e edge, err error) {
				edges++
				e.leaf, _ = tree.Leaf(at)
				e.path, err = tree.Path(at, at)
				return e, err
			})
			if want, _ := tree.Path(i, last); err != nil || !slices.Equal(got, want) || edges > bits.Len64(last)+1 {
				t.Fatalf("leaf %d of 0..%d: %d edges, %v", i, last, edges, err)
			}
		}
	}
}
