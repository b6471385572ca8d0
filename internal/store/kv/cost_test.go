package kv

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"synod/internal/lab/testkit/tier"
)

func numbered(i int) []byte { return fmt.Appendf(nil, "%06d", i) }

// commitRun sets or deletes the keys from <= i < to of the map m.
func commitRun(t *testing.T, s *Store, from, to int, present bool) {
	t.Helper()
	m := MapWrites{Name: "m"}
	for i := from; i < to; i++ {
		if present {
			m.Writes = append(m.Writes, Write{Key: numbered(i)})
		} else {
			m.Removes = append(m.Removes, numbered(i))
		}
	}
	if err := s.Commit(&WriteSet{Maps: []MapWrites{m}}, id(2, uint64(s.Tip().SeqNo)+1)); err != nil {
		t.Fatal(err)
	}
}

// expectHead wants the first key of the map m to be found by reading a few leaves.
func expectHead(t *testing.T, tx *Tx, d direction, want []byte) {
	t.Helper()
	w := tx.newWalk(tx.use("m"), span{}, d)
	if got := w.next().key(); !bytes.Equal(got, want) {
		t.Fatalf("direction %d: got %s, want %s", d, got, want)
	}
	if cells := w.stored.looked + w.written.looked; cells > 4*treeWidth {
		t.Fatalf("direction %d: %d cells were read to find %s", d, cells, want)
	}
}

func TestRangeDoesNotReadDeletedKeys(t *testing.T) {
	s := New()
	commitRun(t, s, 0, 20_000, true)
	old := s.Begin() // keeps the deleted keys
	defer old.Release()
	commitRun(t, s, 0, 9_000, false)
	commitRun(t, s, 11_000, 30_000, false) // some were never present
	s.Compact(s.Tip().SeqNo)
	before := s.Tip()
	commitRun(t, s, 25_000, 35_000, true)
	s.Rollback(before)
	tx := s.Begin()
	defer tx.Release()
	expectHead(t, tx, ascending, numbered(9_000))
	expectHead(t, tx, descending, numbered(10_999))
	expectHead(t, old, ascending, numbered(0))
}

func TestQueueCostsTheSameForEachHead(t *testing.T) {
	const n = 3000
	for _, stored := range []int{0, n / 2, n} {
		for _, own := range []int{0, stored} { // the first key that the transaction writes itself
			s := New()
			commitRun(t, s, 0, stored, true)
			tx := s.Begin()
			for i := own; i < n; i++ {
				tx.Put("m", numbered(i), nil)
			}
			first := func(_, _ []byte) bool { return false }
			tx.Range("m", nil, nil, first) // passes the overwritten rows, once
			tx.RangeReverse("m", nil, nil, first)
			for i := range n/2 - 1 { // the last heads would also pass the other end's deletions, once
				expectHead(t, tx, ascending, numbered(i))
				tx.Delete("m", numbered(i))
				expectHead(t, tx, descending, numbered(n-1-i))
				tx.Delete("m", numbered(n-1-i))
			}
			if sorted := tx.use("m").own.sorted.table; sorted.cells.used+sorted.past.used > 2*n {
				t.Errorf("%d writes were sorted more than once", n)
			}
			tx.Release()
		}
	}
}

func TestVisitIgnoresShortcutsOverLaterDeletions(t *testing.T) {
	s := New()
	commitRun(t, s, 0, 50, true)
	tx := s.Begin()
	defer tx.Release()
	for i := 10; i < 20; i++ {
		tx.Delete("m", numbered(i))
	}
	visited := 0
	tx.ForEach("m", func(_, _ []byte) bool {
		tx.Clear("m") // the second one finds a shortcut over all rows
		visited++
		return true
	})
	if visited != 40 {
		t.Errorf("%d keys were visited, want the 40 from before the visit", visited)
	}
}

func TestOverlappingRangesAreCheckedOnce(t *testing.T) {
	tx := New().Begin()
	defer tx.Release()
	for i := range 1000 {
		tx.Range(fmt.Sprint(i%2), numbered(i), numbered(i+5), nil)
	}
	if len(tx.ranges) > 2*manyReads {
		t.Errorf("%d ranges are kept", len(tx.ranges))
	}
	tx.Put("m", nil, nil)
	tx.WriteSet()
	if len(tx.ranges) != 2 {
		t.Errorf("the writer gets %d ranges, want one for each map", len(tx.ranges))
	}
}

func TestTransactionFindsEachOfManyMaps(t *testing.T) {
	tx := New().Begin()
	defer tx.Release()
	for i := range 3 * fewMaps {
		tx.Put(fmt.Sprint(i), nil, numbered(i))
		for j := range i + 1 {
			if got := get(tx, fmt.Sprint(j), ""); got != string(numbered(j)) {
				t.Fatalf("map %d of %d has %s", j, i+1, got)
			}
		}
	}
}

// TestSkippingDeletedRunsLosesNoKey writes runs of keys that empty, split and merge nodes on all
// levels of the tree. The tables of the model test are too small for that. Ranges and their
// conflicts must agree with look-ups by hash, which do not use the tree.
func TestSkippingDeletedRunsLosesNoKey(t *testing.T) {
	tier.Check(t)
	const n = 8000
	rnd := rand.New(rand.NewPCG(5, 6)) //nolint:gosec // a fixed seed repeats the test
	s := New()
	commitRun(t, s, 0, n, true)
	open := []*Tx{s.Begin(), s.Begin(), s.Begin()}
	for step := range 300 {
		before, from := s.Tip(), rnd.IntN(n)
		to := min(n, from+1+rnd.IntN(1<<rnd.IntN(14)))
		present := rnd.IntN(2) == 0
		reader := s.Begin()
		reader.RangeReverse("m", numbered(n/2), nil, func(_, _ []byte) bool { return true })
		commitRun(t, s, from, to, present)
		if err := s.Check(reader); present && (err != nil) != (to > n/2) {
			t.Fatalf("step %d: got %v after a write from %d to %d", step, err, from, to)
		}
		reader.Release()
		switch rnd.IntN(4) {
		case 0:
			s.Rollback(before)
		case 1:
			s.Compact(s.Tip().SeqNo)
		}
		i := rnd.IntN(len(open))
		expectAllKeys(t, open[i])
		open[i].Release()
		open[i] = s.Begin()
		expectAllKeys(t, open[i])
	}
}

func expectAllKeys(t *testing.T, tx *Tx) {
	t.Helper()
	var keys [][]byte
	tx.RangeReverse("m", nil, nil, func(key, _ []byte) bool {
		keys = append(keys, key)
		return tx.Has("m", key)
	})
	slices.Reverse(keys)
	if len(keys) != tx.Len("m") || !slices.IsSortedFunc(keys, bytes.Compare) {
		t.Fatalf("at %s: got %d keys, want %d in order", tx.ReadVersion(), len(keys), tx.Len("m"))
	}
}
