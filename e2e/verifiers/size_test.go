//go:build e2e

package verifiers

import (
	"flag"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"
)

var allParts = flag.Bool("all", false, "alter every part of each JSON document, instead of those that the seed selects")

// wholeRow returns the inputs of a row, with one generated input in each column. Rows of the same kind keep different ones.
func (w *world) wholeRow(t *testing.T, r row) (kept []input) {
	list := w.inputsOf(t, r)
	random := rand.New(rand.NewPCG(w.seed, uint64(crc32.ChecksumIEEE([]byte(r.name))))) //nolint:gosec // must be repeatable
	chosen := map[column]int{}
	for _, i := range random.Perm(len(list)) {
		if list[i].generated {
			chosen[list[i].column] = i
		}
	}
	for i, in := range list {
		if !in.generated || chosen[in.column] == i || *allParts {
			kept = append(kept, in)
		}
	}
	return kept
}

// rowInCI is wholeRow, but a costly row keeps only one alteration in each column. It also keeps its
// options, which no other row tests, and the honest inputs, without which a refusal proves nothing.
func (w *world) rowInCI(t *testing.T, r row) (kept []input) {
	list := w.wholeRow(t, r)
	for i, in := range list {
		if !r.costly || i == representative(list, in.column) || in.option != nil || in.column == honest {
			kept = append(kept, in)
		}
	}
	return kept
}

// representative returns the index of a column's first input. It prefers one that is not generated,
// because many parts of a document are of no consequence.
func representative(list []input, col column) int {
	index := slices.IndexFunc(list, func(in input) bool { return in.column == col && !in.generated })
	if index >= 0 {
		return index
	}
	return slices.IndexFunc(list, func(in input) bool { return in.column == col })
}
