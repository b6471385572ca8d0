package indexing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/segment"
	"synod/internal/store/tables"
)

// world is a service whose nodes share one store and one ledger. All of it runs on the test's goroutine.
type world struct {
	t       *testing.T
	store   *kv.Store
	entries [][]kv.MapWrites // by seqno - 1
	missing segment.Range    // the transactions of a file that the host has taken away
	skipped synod.SeqNo
	// beforeSubmit runs before each transaction of an index is checked.
	beforeSubmit func()
	// scanned and blocks count what the nodes have read.
	scanned, blocks int
}

func newWorld(t *testing.T) *world { return &world{t: t, store: kv.New()} }

// keysIn returns the terms of a value.
func keysIn(value []byte) []string { return strings.Fields(string(value)) }

// node returns a node that has just started.
func (w *world) node(version string, leaf synod.SeqNo) *testNode {
	n := &testNode{}
	n.Index = New(Definition{
		Version: version, Reads: func(name string) bool { return name == "m" },
		Terms: func(_ synod.TxID, m kv.MapWrites, add func([]byte)) {
			for _, key := range keysIn(m.Writes[0].Value) {
				add([]byte(n.changed + key))
			}
		},
	}, Config{
		Ledger: w, Store: w.store, Committed: w.store.Compacted, LeafLength: leaf, Logger: slog.New(slog.DiscardHandler),
		MayRecord: func() bool { return n.leads }, Submit: w.submit,
		Await: func(context.Context, synod.TxID) error { w.commit(); return nil },
	})
	n.stop = w.store.FollowAll(n.def.Reads, n.committed)
	n.recent.begin(w.store.Tip().SeqNo + 2)
	n.recorder = &recorder{Index: n.Index, written: w.store.Written()}
	return n
}

type testNode struct {
	*Index
	recorder *recorder
	stop     func()
	leads    bool
	changed  string // a prefix of all its terms
}

func (w *world) order(ws *kv.WriteSet) synod.TxID {
	id := synod.TxID{View: 2, SeqNo: w.store.Tip().SeqNo + 1}
	maps := slices.Clone(ws.Maps)
	for i := range maps { // the index reuses its buffers
		maps[i].Writes = slices.Clone(maps[i].Writes)
		for j, write := range maps[i].Writes {
			maps[i].Writes[j].Value = slices.Clone(write.Value)
		}
	}
	w.entries = append(w.entries, maps)
	testkit.NoError(w.t, w.store.Commit(&kv.WriteSet{Maps: maps}, id))
	return id
}

// write orders a transaction with some terms.
func (w *world) write(keys string) synod.SeqNo {
	return w.order(&kv.WriteSet{Maps: []kv.MapWrites{{Name: "m", Writes: []kv.Write{{Key: []byte("k"), Value: []byte(keys)}}}}}).SeqNo
}

func (w *world) commit() { w.store.Compact(w.store.Tip().SeqNo) }

// undo drops what is not committed, as after an election.
func (w *world) undo() {
	committed := w.store.Compacted()
	w.store.Rollback(committed)
	w.entries = w.entries[:committed.SeqNo]
}

func (w *world) submit(tx *kv.Tx) (synod.TxID, error) {
	if w.beforeSubmit != nil {
		w.beforeSubmit()
	}
	err := w.store.Check(tx)
	if err != nil {
		return synod.TxID{}, err
	}
	return w.order(tx.WriteSet()), nil
}

// lacking is the error for the missing file.
type lacking struct{ segment.Range }

func (e lacking) Error() string                           { return fmt.Sprint("the file is missing: ", e.Range) }
func (e lacking) Unwrap() error                           { return app.ErrNotYet }
func (e lacking) Transactions() (first, last synod.SeqNo) { return e.From, e.To }

func (w *world) Holds(seqno synod.SeqNo) error {
	if seqno >= w.missing.From && seqno <= w.missing.To {
		return lacking{w.missing}
	}
	return nil
}

func (w *world) Scan(from, to synod.SeqNo, _ bool, want func(string) bool, visit func(synod.TxID, kv.MapWrites)) (synod.SeqNo, error) {
	const readMax = 50
	err := w.Holds(from)
	if err != nil {
		return 0, err
	}
	if to > w.store.Compacted().SeqNo {
		w.t.Fatalf("transaction %d is read, but not committed", to)
	}
	seqno := from
	for ; seqno <= to && seqno < from+readMax && w.Holds(seqno) == nil; seqno++ {
		w.scanned++
		for _, m := range w.entries[seqno-1] {
			if want(m.Name) {
				visit(synod.TxID{View: 2, SeqNo: seqno}, m)
			}
		}
	}
	return seqno - 1, nil
}

func (w *world) IndexBlock(_ string, seqno synod.SeqNo, check func([]byte) error) ([]byte, error) {
	err := w.Holds(seqno)
	if err != nil {
		return nil, err
	}
	w.blocks++
	block := w.blockAt(seqno)
	if block == nil {
		return nil, errors.New("it has no block")
	}
	return slices.Clone(block), check(block)
}

func (w *world) blockAt(seqno synod.SeqNo) []byte {
	for _, m := range w.entries[seqno-1] {
		if m.Name == tables.IndexBlocks && len(m.Writes) > 0 {
			return m.Writes[0].Value
		}
	}
	return nil
}

func (w *world) Skipped() synod.SeqNo { return w.skipped }
func (w *world) Hidden() bool         { return false }

// want answers a query from the ledger itself.
func (w *world) want(q Query) (found []synod.SeqNo) {
	for seqno := max(q.From, 1); seqno <= q.To; seqno++ {
		has := slices.ContainsFunc(w.entries[seqno-1], func(m kv.MapWrites) bool {
			return m.Name == "m" && slices.ContainsFunc(q.Terms, func(term []byte) bool { return slices.Contains(keysIn(m.Writes[0].Value), string(term)) })
		})
		if has {
			found = append(found, seqno)
		}
	}
	if q.Descending {
		slices.Reverse(found)
	}
	if q.Limit > 0 {
		found = found[:min(len(found), q.Limit)]
	}
	return found
}

// all returns the query for a term in the whole ledger.
func (w *world) all(term string) Query {
	return Query{Range: segment.Range{From: 1, To: w.store.Compacted().SeqNo}, Terms: [][]byte{[]byte(term)}}
}

// wantRight fails the test unless a node's search gives the result of the ledger.
func (w *world) wantRight(n *testNode, q Query) {
	w.t.Helper()
	got, err := n.Search(w.t.Context(), q)
	want := w.want(q)
	if err != nil || !slices.Equal(got.Found, want) {
		w.t.Fatalf("%+v: got %v and %v, want %v", q, got.Found, err, want)
	}
}

// fill writes transactions that each have a term of their own, and lets a primary record them.
func (w *world) fill(primary *testNode, count int) {
	for range count {
		w.write(fmt.Sprint("all own", w.store.Tip().SeqNo+1))
		w.commit()
		if primary != nil && w.store.Tip().SeqNo%4 == 0 {
			primary.recorder.work(w.t.Context())
		}
	}
}
