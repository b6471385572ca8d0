package indexing

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
)

// Run reads the tip, and then calls begin. Its goroutine can be held up in between.
func TestCommitsJustBeforeBeginAreNotLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.node("1", 4)
	n.recent.open = nil // Run has only installed its hook
	from := w.store.Tip().SeqNo + 2
	w.fill(nil, 3)
	n.recent.begin(from)
	w.fill(nil, 3)
	n.leads = true
	n.recorder.work(t.Context())
	w.wantRight(w.node("1", 4), w.all("all"))
}

// The host lets a merge verify its children, and withholds a block when the merge has written a part of the parent.
func TestFailedMergeIsNotRepeatedAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.node("1", 8)
	n.leads = true
	for len(testkit.Must(n.directory()).Refs) < segment.FanIn {
		var many strings.Builder
		for i := range 5000 {
			fmt.Fprintf(&many, "key%d.%d ", w.store.Tip().SeqNo, i)
		}
		w.write(many.String())
		w.fill(nil, 7)
		testkit.Must(n.recorder.step(t.Context()))
	}
	host := &withholding{world: w}
	n.cfg.Ledger = host
	before := w.store.Written()
	for range 10 { // five seconds of Run
		host.tip = w.store.Tip().SeqNo
		n.recorder.work(t.Context())
	}
	written := w.store.Written() - before
	if written > 300_000 {
		t.Errorf("ten looks for work have written %d bytes, and there are still %d segments", written, len(testkit.Must(n.directory()).Refs))
	}
}

// withholding serves no block once the ledger has grown.
type withholding struct {
	*world
	tip synod.SeqNo
}

func (l *withholding) IndexBlock(table string, seqno synod.SeqNo, check func([]byte) error) ([]byte, error) {
	if l.store.Tip().SeqNo > l.tip {
		return nil, errors.New("input/output error")
	}
	return l.world.IndexBlock(table, seqno, check)
}

// The primary has another version of the application.
func TestFollowerGetsReadyThoughNobodyRecords(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill(nil, 100)
	n := w.node("1", 4)
	small := w.node("1", 4)
	small.recent.limit = 7000
	for node, want := range map[*testNode]error{n: nil, small: errUnrecorded} {
		testkit.Must(node.Ready())
		node.recorder.work(t.Context())
		upTo, err := node.Ready()
		if (upTo == 100) != (want == nil) || !errors.Is(err, want) {
			t.Errorf("got ready up to %d and %v, want 100 or %v", upTo, err, want)
		}
	}
}

// The terms of a range without a usable segment need more than the index's memory.
func TestRetriesOfALongSearchEnd(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill(nil, 2000)
	n := w.node("1", 16)
	n.recent.limit = 100_000
	q := w.all("own1999")
	q.Patience = time.Nanosecond
	for range 2000 {
		_, err := n.Search(t.Context(), q)
		if !errors.Is(err, app.ErrNotYet) {
			return
		}
	}
	t.Errorf("2000 tries have read %d transactions of 2000, and the client is still told to retry", w.scanned)
}

func TestDescendingSearchStaysWithinTheMemory(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i := range 1024 {
		var many strings.Builder
		for j := range 400 {
			fmt.Fprintf(&many, "k%d.%d ", i, j)
		}
		w.write(many.String())
	}
	w.fill(nil, 16+64+256) // small ones let the window grow
	n := w.node("1", leafLength)
	n.cfg.Ledger = byBytes{w}
	walk, _ := n.newWalk(t.Context(), true, 0)
	var sizes []int
	walk.visit = func(_ segment.Range, from source) error {
		sizes = append(sizes, from.(inMemory).postings.Size())
		return nil
	}
	err := walk.run(w.all("").Range)
	if err != nil || slices.Max(sizes) > n.cfg.Memory {
		t.Errorf("got %v and a piece of %d bytes, want at most %d", err, slices.Max(sizes), n.cfg.Memory)
	}
}

// byBytes reads many small transactions at once, as the real ledger does.
type byBytes struct{ *world }

func (l byBytes) Scan(from, to synod.SeqNo, private bool, want func(string) bool, visit func(synod.TxID, kv.MapWrites)) (last synod.SeqNo, err error) {
	for size := 0; err == nil && from <= to && size < 1<<20; from++ {
		size += len(l.entries[from-1][0].Writes[0].Value)
		last, err = l.world.Scan(from, from, private, want, visit)
	}
	return last, err
}
