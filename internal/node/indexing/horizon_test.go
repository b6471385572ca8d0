package indexing

import (
	"errors"
	"fmt"
	"regexp"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/store/segment"
)

func TestIndexGoesOnAboveTheHorizon(t *testing.T) {
	w := newWorld(t)
	var horizon synod.SeqNo
	start := func() *testNode {
		n := w.node("1", 8)
		n.cfg.Horizon = func() synod.SeqNo { return horizon }
		return n
	}
	primary := start()
	primary.leads = true
	for range 6 {
		w.fill(primary, 250)
		horizon = w.store.Compacted().SeqNo - 101
		w.missing = segment.Range{From: 1, To: horizon}
		w.fill(primary, 20)
		d := testkit.Must(primary.directory())
		if len(d.Refs) == 0 || d.Refs[0].To <= horizon {
			t.Fatalf("got the segments %v, want only those that end after %d", d.Refs, horizon)
		}
		fresh := start()
		fresh.recorder.work(t.Context())
		w.scanned = 0
		q := w.all("all")
		q.From = horizon + 1
		w.wantRight(fresh, q)
		if w.scanned > 3*8 || fresh.differs.Load() {
			t.Fatalf("a new node has read %d transactions, and differs: %t. Want it to use the segments", w.scanned, fresh.differs.Load())
		}
		fresh.stop()
	}
	term := regexp.MustCompile(`own\d{4}`)
	for seqno := range w.entries {
		if term.Match(w.blockAt(synod.SeqNo(seqno + 1))) {
			t.Fatalf("the block in transaction %d has a term", seqno+1)
		}
	}
}

// Below the horizon, the ledger shows no writes of an application. That must not pass for a range without terms.
func TestReadThatTheHorizonOvertakesFails(t *testing.T) {
	w := newWorld(t)
	w.fill(nil, 30)
	n := w.node("1", 8)
	n.cfg.Horizon = func() synod.SeqNo { return synod.SeqNo(min(w.scanned, 10)) } //nolint:gosec // a small seqno
	got, err := n.Search(t.Context(), w.all(fmt.Sprint("own", 5)))
	if !errors.Is(err, app.ErrNotYet) {
		t.Errorf("got %v and %v, want to be told to retry", got.Found, err)
	}
}
