package indexing

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/store/segment"
)

var seeds = flag.Uint64("seeds", 12, "number of seeds of TestSearchesFollowTheLedger")

// Nodes restart, lose the lead in the midst of a segment, catch up from snapshots and run out of memory, while the host
// takes files away. A search may fail only if it reaches into the missing file.
func TestSearchesFollowTheLedger(t *testing.T) {
	t.Parallel()
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { searchRandomly(t, rand.New(rand.NewPCG(seed, 1))) }) //nolint:gosec // a seeded test
	}
}

func searchRandomly(t *testing.T, random *rand.Rand) {
	t.Helper()
	const leaf = 4
	w := newWorld(t)
	start := func() *testNode {
		n := w.node("1", leaf)
		n.recent.limit = 500 + random.IntN(5000)
		n.blocks.limit = random.IntN(5000)
		return n
	}
	term := func() string {
		long := strings.Repeat("x", 45*random.IntN(2))
		return fmt.Sprint(long, "t", random.IntN(1+random.IntN(1+random.IntN(400))))
	}
	seqno := func() synod.SeqNo { return 1 + synod.SeqNo(random.Uint64N(uint64(w.store.Compacted().SeqNo))) }
	w.write(term())
	w.commit()
	nodes := []*testNode{start(), start()}
	w.beforeSubmit = func() {
		switch random.IntN(60) {
		case 0:
			w.undo()
		case 1:
			w.undo()
			w.write(term())
			w.write(term())
		case 2:
			w.write(term())
		}
	}
	for range 3000 {
		i := random.IntN(len(nodes))
		n := nodes[i]
		switch step := random.IntN(200); {
		case step < 90:
			w.write(term() + " " + term())
		case step < 120:
			w.commit()
		case step < 140:
			n.recorder.work(t.Context())
		case step < 142:
			w.undo()
		case step < 145:
			nodes[0].leads, nodes[1].leads = false, false // as with a primary that records nothing
			n.leads = random.IntN(3) > 0
		case step < 147:
			n.stop()
			nodes[i] = start()
		case step == 147:
			w.missing.From = seqno()
			w.missing.To = min(w.missing.From+synod.SeqNo(random.Uint64N(40)), w.store.Compacted().SeqNo)
		case step < 150:
			w.missing = segment.Range{}
			n.recorder.failed = time.Time{}
		case step == 150:
			catchUp(w, nodes, term())
		default:
			q := Query{Terms: [][]byte{[]byte(term()), []byte(term())}[:1+random.IntN(2)], Limit: random.IntN(4), Descending: random.IntN(2) == 0}
			q.Patience = time.Duration(random.IntN(2))
			a, b := seqno(), seqno()
			q.Range = segment.Range{From: min(a, b), To: max(a, b)}
			w.check(n, q)
		}
	}
	w.missing, w.beforeSubmit = segment.Range{}, nil
	last := start()
	last.leads = true
	w.commit()
	last.recorder.work(t.Context())
	d := testkit.Must(last.directory())
	gaps := d.Gaps(w.all("").Range)
	hasParent := slices.ContainsFunc(d.Refs, func(ref segment.Ref) bool { return ref.Level > 0 })
	if len(gaps) > 1 || len(gaps) == 1 && gaps[0].Len() >= leaf || !hasParent {
		t.Errorf("at the end, got the gaps %v and the segments %v, want at most a short gap, and a parent", gaps, d.Refs)
	}
	w.scanned = 0
	w.wantRight(start(), w.all("t0"))
	if w.scanned > leaf {
		t.Errorf("a new node has read %d transactions, want at most %d: a segment is unusable", w.scanned, leaf)
	}
}

// catchUp lets the nodes miss some commits, as those before a snapshot.
func catchUp(w *world, nodes []*testNode, term string) {
	w.commit()
	for _, n := range nodes {
		n.stop()
	}
	w.write(term)
	w.skipped = w.write(term)
	w.commit()
	for _, n := range nodes {
		n.stop = w.store.FollowAll(n.def.Reads, n.committed)
	}
}

// check compares a search with the ledger. After an error, what it has found must still be right.
func (w *world) check(n *testNode, q Query) {
	w.t.Helper()
	got, err := n.Search(w.t.Context(), q)
	for tries := 0; errors.Is(err, errImpatient) && len(q.Terms) == 1 && tries < 5000; tries++ {
		got, err = n.Search(w.t.Context(), q)
	}
	if errors.Is(err, errImpatient) && len(q.Terms) > 1 { // a feed goes on with the rest instead
		q.Patience = 0
		got, err = n.Search(w.t.Context(), q)
	}
	want := w.want(q)
	if err == nil && slices.Equal(got.Found, want) {
		return
	}
	needed := q.Range
	if q.Limit > 0 && len(want) == q.Limit && q.Descending {
		needed.From = want[q.Limit-1]
	} else if q.Limit > 0 && len(want) == q.Limit {
		needed.To = want[q.Limit-1]
	}
	before := slices.DeleteFunc(want, func(seqno synod.SeqNo) bool { return seqno >= got.Rest.From && seqno <= got.Rest.To })
	if !errors.As(err, new(lacking)) || needed.Within(w.missing).Empty() || !slices.Equal(got.Found, before) {
		w.t.Fatalf("%+v without %v: got %+v and %v, want %v", q, w.missing, got, err, w.want(q))
	}
}

func TestSearchAfterAStartCostsNoMoreInAnOldLedger(t *testing.T) {
	t.Parallel()
	const leaf = 16
	w := newWorld(t)
	primary := w.node("1", leaf)
	primary.leads = true
	for _, count := range []int{1000, 9000} {
		w.fill(primary, count)
		if w.scanned > 1 {
			t.Errorf("the primary has read %d transactions again, want at most the first", w.scanned)
		}
		n := w.node("1", leaf)
		segments := len(testkit.Must(n.directory()).Refs)
		w.scanned, w.blocks = 0, 0
		w.wantRight(n, w.all("own3"))
		// A search reads a head and a block of each segment without a parent, and of one path down.
		if w.scanned > 2*leaf || segments > 3*(segment.FanIn-1) || w.blocks > 2*(segments+levelMax) {
			t.Errorf("%d more: read %d transactions and %d blocks of %d segments", count, w.scanned, w.blocks, segments)
		}
		w.scanned = 0
	}
}

// The ledger of an earlier release has no segments.
func TestNewTransactionsAreFoundBeforeOldOnesAreIndexed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fill(nil, 5000)
	n := w.node("1", 16)
	newest := w.all("all")
	newest.Descending, newest.Limit = true, 10
	w.wantRight(n, newest)
	if w.scanned > firstWindow {
		t.Errorf("read %d transactions for the newest ten, want at most %d", w.scanned, firstWindow)
	}
	upTo, err := n.Ready()
	if upTo != 0 || err != nil {
		t.Errorf("got ready up to %d and %v, want 0", upTo, err)
	}

	impatient := w.all("own4000")
	impatient.Patience = time.Nanosecond
	tries := 1
	for ; ; tries++ {
		_, err := n.Search(t.Context(), impatient)
		if !errors.Is(err, app.ErrNotYet) {
			break
		}
	}
	w.wantRight(n, impatient)
	if tries == 1 || w.scanned > 5000 {
		t.Errorf("got %d tries that have read %d transactions, want several that each go on", tries, w.scanned)
	}
}

// The host knows an earlier ledger secret, and so can write any block.
func TestChangedBlocksGiveNoWrongResult(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	primary := w.node("1", 4)
	primary.leads = true
	w.fill(primary, 100)
	var blocks []synod.SeqNo
	for seqno := range w.store.Tip().SeqNo {
		if w.blockAt(seqno+1) != nil {
			blocks = append(blocks, seqno+1)
		}
	}
	if len(blocks) < 2*segment.FanIn {
		t.Fatalf("got %d blocks, want those of a parent too", len(blocks))
	}
	for i, seqno := range blocks {
		older := blocks[(i+len(blocks)-2)%len(blocks)]
		genuine := w.entries[seqno-1]
		w.entries[seqno-1] = w.entries[older-1]
		w.wantRight(w.node("1", 4), w.all("all"))
		w.wantRight(w.node("1", 4), w.all("own3"))
		w.entries[seqno-1] = genuine
	}
}

func TestChangedFunctionNeedsANewVersion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	primary := w.node("1", 4)
	primary.leads = true
	w.fill(primary, 20)
	for version, want := range map[string]error{"1": ErrDiffers, "2": nil} {
		n := w.node(version, 4)
		n.changed, n.leads = "new ", true
		n.recorder.work(t.Context())
		got, err := n.Search(t.Context(), w.all("new own3"))
		if !errors.Is(err, want) || err == nil && !slices.Equal(got.Found, []synod.SeqNo{3}) {
			t.Errorf("version %s: got %v and %v, want %v", version, got.Found, err, want)
		}
	}
	w.wantRight(w.node("1", 4), w.all("own3")) // as after a rollback
}

func TestLargeTransactionsAreRecordedEarly(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.node("1", leafLength)
	n.leads = true
	var many strings.Builder
	for i := range 100_000 { // more than a leaf may have
		fmt.Fprintf(&many, "key%d ", i)
	}
	w.write(many.String())
	w.write("a" + strings.Repeat(" ", leafBytes))
	w.commit()
	n.recorder.work(t.Context())
	d := testkit.Must(n.directory())
	if len(d.Refs) == 0 {
		t.Fatal("nothing is recorded")
	}
	w.blocks = 0
	q := w.all("key77777")
	q.To = 1
	w.wantRight(w.node("1", leafLength), q)
	if w.blocks != 2 {
		t.Errorf("read %d blocks, want the head and one more", w.blocks)
	}
}
