package merkle

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"math/bits"
	"slices"
	"testing"
)

// outlined returns the tree over 0..last as a signature has it, and its bytes.
func outlined(t *testing.T, from, last uint64) (*Tree, []byte) {
	t.Helper()
	whole := New()
	for i := range last {
		whole.Append(sha256.Sum256([]byte{byte(i), byte(i >> 8)}))
	}
	b, err := whole.Serialise(from, last)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := Deserialise(b)
	if err != nil {
		t.Fatal(err)
	}
	return tree, b
}

func TestFilledOutlineEqualsItsTree(t *testing.T) {
	edges := []uint64{0, 1, 37, 63, 64, 65, 127, 128, 191, 200, 255, 256, 330}
	for n, from := range edges {
		for _, last := range edges[n:] {
			tree, b := outlined(t, from, last)
			filled := tree.Outline().Fill(SourceOf(b))
			for i := range last + 3 {
				leaf, err := filled.Leaf(i)
				path, err2 := filled.Path(i)
				wantLeaf, wantErr := tree.Leaf(i)
				wantPath, _ := tree.Path(i, last)
				if leaf != wantLeaf || !slices.Equal(path, wantPath) || errors.Is(err, ErrRange) != (wantErr != nil) || (err == nil) != (err2 == nil) {
					t.Fatalf("leaf %d of %d..%d differs: %v, %v", i, from, last, err, err2)
				}
				for level := range 10 {
					got, ok, err := filled.Subtree(Subtree{level, i})
					if want, has := tree.Subtree(Subtree{level, i}); got != want || ok != has || err != nil {
						t.Fatalf("subtree %d of level %d in %d..%d: got %t and %v, want %t", i, level, from, last, ok, err, has)
					}
				}
			}
		}
	}
}

func TestOutlineAcceptsNoOtherLeaves(t *testing.T) {
	const from, last = 37, 200
	tree, b := outlined(t, from, last)
	outline, others := tree.Outline(), [][]byte{{}, b[:len(b)-hashSize], append(make([]byte, hashSize), b...)}
	for at := headerSize; at < len(b); at += hashSize {
		changed := bytes.Clone(b)
		changed[at] ^= 1
		others = append(others, changed)
	}
	for n, other := range others {
		filled, refused := outline.Fill(SourceOf(other)), false
		for i := uint64(from); i <= last; i++ {
			got, err := filled.Leaf(i)
			if want, _ := tree.Leaf(i); errors.Is(err, ErrOtherTree) {
				refused = true
			} else if got != want {
				t.Fatalf("change %d: got another leaf %d, and %v", n, i, err)
			}
		}
		if !refused {
			t.Errorf("change %d was not noticed", n)
		}
	}
}

func TestProvePathMatchesTheTreeInLogarithmicReads(t *testing.T) {
	for last := uint64(1); last < 70; last++ {
		tree, _ := outlined(t, 0, last)
		for i := range last + 1 {
			reads := 0
			got, err := ProvePath(Subtree{Index: i}, last+1, func(s Subtree) (Hash, error) {
				reads++
				hash, _ := tree.Subtree(s)
				return hash, nil
			})
			if want, _ := tree.Path(i, last); err != nil || !slices.Equal(got, want) || reads > 2*bits.Len64(last) {
				t.Fatalf("leaf %d of 0..%d: %d reads, %v", i, last, reads, err)
			}
		}
	}
}
