package kv

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
)

// recount computes the size of a store from its cells and versions.
func recount(s *Store) (sum Size) {
	for _, t := range s.sortedTables() {
		sum.State += mapCost + allocated(len(t.name)) + int64(len(t.past.free))*versionCost
		for id := uint32(1); id <= t.cells.used; id++ {
			c := t.cells.at(id)
			switch {
			case !c.used():
				sum.State += cellCost
				continue
			case c.tomb:
				sum.Old += cellCost + orderCost + allocated(len(c.key()))
			default:
				sum.State += cellCost + orderCost + allocated(len(c.key())+len(c.value()))
			}
			for older := c.older; older != 0; older = t.past.at(older).older {
				sum.Old += versionCost + t.past.at(older).cost()
			}
		}
	}
	return sum
}

func wantCounted(t *testing.T, s *Store, after string) {
	t.Helper()
	if got, want := s.Size(), recount(s); got != want {
		t.Fatalf("after %s the size is %+v, but a recount gives %+v", after, got, want)
	}
}

// reload fills a store with the newest state of another, as from a snapshot.
func reload(t *testing.T, from, to *Store) *Store {
	l, tx := to.Load(), from.Begin()
	defer tx.Release()
	tx.EachMap(func(name string, version synod.SeqNo, _ int) bool {
		testkit.NoError(t, l.Map(name, version))
		tx.EachKey(name, func(key, value []byte, version synod.SeqNo) bool {
			testkit.NoError(t, l.Put(key, value, version))
			return true
		})
		return true
	})
	l.Finish(from.Tip())
	return to
}

func commitNext(t *testing.T, s *Store, ws *WriteSet) {
	testkit.NoError(t, s.Commit(ws, id(2, uint64(s.Tip().SeqNo+1))))
}

// randomWrites sometimes writes or deletes enough keys for a slab to be freed.
func randomWrites(s *Store, rnd *rand.Rand) *WriteSet {
	tx := s.Begin()
	defer tx.Release()
	name := []string{"a", "b", "public:c"}[rnd.IntN(3)]
	key := func(i int) []byte { return fmt.Append(nil, i) }
	switch rnd.IntN(20) {
	case 0:
		tx.Clear(name)
	case 1:
		for i := range spareMax + 50 {
			tx.Put(name, key(i), nil)
		}
	}
	for range 1 + rnd.IntN(6) {
		if rnd.IntN(3) == 0 {
			tx.Delete(name, key(rnd.IntN(30)))
			continue
		}
		tx.Put(name, key(rnd.IntN(30)), make([]byte, rnd.IntN(2<<rnd.IntN(16))))
	}
	return tx.WriteSet()
}

func TestSizeEqualsARecount(t *testing.T) {
	for seed := range uint64(8) {
		rnd := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // must be repeatable
		s := New()
		var pinned []*Tx
		for step := range 200 {
			floor := s.Compacted().SeqNo
			open := floor + synod.SeqNo(rnd.Uint64N(uint64(s.Tip().SeqNo-floor)+1))
			action := rnd.IntN(20)
			switch {
			case action < 10:
				commitNext(t, s, randomWrites(s, rnd))
			case action < 14:
				s.Compact(open)
			case action == 14 && open > 0:
				s.Rollback(id(2, uint64(open)))
			case action == 15:
				pinned = append(pinned, s.Begin())
			case action < 19 && len(pinned) > 0:
				pinned[0].Release()
				pinned = pinned[1:]
				s.Sweep()
			case action == 19:
				ahead := reload(t, s, New())
				commitNext(t, ahead, randomWrites(ahead, rnd))
				loaded := reload(t, ahead, s.NewForAdvance())
				wantCounted(t, loaded, "loading")
				s.Advance(loaded)
			}
			wantCounted(t, s, fmt.Sprintf("action %d (seed %d, step %d)", action, seed, step))
		}

		// A recovery: the size has the private maps before they are adopted.
		recovered := New()
		base := BaseOf(reload(t, s, recovered.NewForBase()))
		for range 20 {
			base.Apply(randomWrites(s, rnd), s.Tip().SeqNo+1)
		}
		before := recovered.Size()
		recovered.Adopt(base)
		wantCounted(t, recovered, "a recovery")
		if before != recovered.Size() {
			t.Fatalf("seed %d: %+v before Adopt, and %+v after it", seed, before, recovered.Size())
		}
	}
}

func TestEffectPredictsTheSize(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // must be repeatable
	s := New()
	// What only the order of the writes decides: places that are kept for later use.
	spare := func() (bytes int64) {
		for _, t := range s.sortedTables() {
			bytes += int64(t.cells.used)*cellCost + int64(len(t.past.free))*versionCost
		}
		return bytes
	}
	for range 500 {
		ws := randomWrites(s, rnd)
		effect, before := s.Effect(ws, ""), s.Size().State-spare()
		if effect.Growth > int64(ws.EncodedSize())*ExpansionMax {
			t.Fatalf("%d bytes add %d", ws.EncodedSize(), effect.Growth)
		}
		commitNext(t, s, ws)
		s.Compact(s.Tip().SeqNo)
		cells := effect.Growth - (s.Size().State - spare() - before)
		if cells < 0 || cells%cellCost != 0 || cells/cellCost > int64(len(ws.Maps[0].Writes)) {
			t.Fatalf("%+v is off by %d bytes, which are not the cells of new keys", effect, cells)
		}
	}
}

func liveHeap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc) //nolint:gosec // it fits
}

func TestSizeIsCloseToTheHeap(t *testing.T) {
	for name, c := range map[string]struct{ maps, keys, value int }{
		"tiny": {1, 30_000, 0}, "usual": {1, 20_000, 250}, "large": {1, 500, 10_000}, "pages": {1, 150, 33_000}, "maps": {4000, 4000, 30},
	} {
		t.Run(name, func(t *testing.T) {
			value := make([]byte, c.value)
			empty := liveHeap()
			s := New()
			each := func(from int, change func(tx *Tx, name string, key []byte)) {
				for ; from < c.keys; from += 50 {
					tx := s.Begin()
					for i := from; i < min(from+50, c.keys); i++ {
						change(tx, fmt.Sprint(i%c.maps), fmt.Appendf(nil, "%08x", uint32(i)*2654435761)) //nolint:gosec // only a hash
					}
					tx.Release()
					commitNext(t, s, tx.WriteSet())
					s.Compact(s.Tip().SeqNo)
				}
			}
			write := func(tx *Tx, name string, key []byte) { tx.Put(name, key, value) }
			wantClose := func(when string) {
				t.Helper()
				heap, size := liveHeap()-empty, s.Size()
				t.Logf("%s: heap %d, %+v", when, heap, size)
				if off := size.State + size.Old - heap; max(off, -off) > heap/6+100_000 {
					t.Errorf("%s: the size is %+v, but the heap has %d bytes", when, size, heap)
				}
			}
			each(0, write)
			wantClose("filled")
			filled := s.Size().State

			loaded := reload(t, s, s.NewForAdvance())
			if more := liveHeap() - empty - filled; c.value >= 10_000 && more > filled/10 {
				t.Errorf("a second store with the same values takes %d bytes", more)
			}
			runtime.KeepAlive(loaded)

			pin := s.Begin()
			each(0, write)
			wantClose("overwritten beside a snapshot")
			pin.Release()
			for sweeps := 1; s.Sweep(); sweeps++ {
				if sweeps > 2*c.keys/looseWork {
					t.Fatalf("got more to free after %d sweeps, want nothing", sweeps)
				}
			}
			wantClose("released")
			if size := s.Size(); size.Old != 0 {
				t.Errorf("got %+v, want no old values without a further write", size)
			}

			each(1, (*Tx).Delete)
			wantClose("all but one deleted")
			each(0, (*Tx).Delete)
			wantClose("all deleted")
			if size := s.Size(); c.maps == 1 && size.State > filled/50 {
				t.Errorf("an empty map has %+v", size)
			}
		})
	}
}
