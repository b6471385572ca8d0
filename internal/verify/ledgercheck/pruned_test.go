package ledgercheck

import (
	"os"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/tables"
)

// Package governance tests the proof on ledgers with votes and a record.

func TestKeptSetCountsUpToEachEntry(t *testing.T) {
	const after = 10
	s := newKeptSet([]mark{{4, 2}, {after, 7}})
	isKept := func(seqno synod.SeqNo) bool { return seqno%7 == 0 || seqno%64 < 2 }
	last := synod.SeqNo(after + 2*blockBits + 1)
	for seqno := synod.SeqNo(after + 1); seqno <= last; seqno++ {
		s.add(isKept(seqno))
	}
	want := uint64(7)
	for seqno := synod.SeqNo(after + 1); seqno <= last; seqno++ {
		if isKept(seqno) {
			want++
		}
		got, known := s.upTo(seqno)
		if got != want || !known || s.has(seqno) != isKept(seqno) {
			t.Fatalf("entry %d: got %d, %t and kept: %t, want %d", seqno, got, known, s.has(seqno), want)
		}
	}
	for seqno, want := range map[synod.SeqNo]bool{0: false, 4: true, 5: false, after: true, last + 1: false} {
		_, known := s.upTo(seqno)
		if known != want {
			t.Errorf("entry %d: got known: %t, want %t", seqno, known, want)
		}
	}
}

func TestHostCannotPruneALedgerOfCCF(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(vectors)))
	testkit.NoError(t, ledgertest.Prune(dir, 114))
	_, err := Inspect(t.Context(), Options{Visit: func(Entry) error { return errCrash }}, dir)
	wantError(t, err, "no record of a horizon")
}

// The view of a removed entry comes from its neighbours, or from the file's header, which nobody has signed.
func TestRemovedEntryBetweenTwoViewsIsNoProofOfATransaction(t *testing.T) {
	counts := testkit.Must(newTally(synod.TxID{}, nil))
	for i, view := range []synod.View{2, 0, 2, 0, 0, 3} {
		e := &ledger.Entry{TxID: synod.TxID{View: 3, SeqNo: synod.SeqNo(i + 1)}, Pruned: true}
		if view != 0 {
			e = forge(t, synod.TxID{View: view, SeqNo: e.TxID.SeqNo}, row(tables.Raft, nil))
		}
		counts.add(e, nil, true)
	}
	for seqno, want := range []bool{true, true, true, true, false, false, true} {
		err := counts.knowsViewOf(synod.TxID{View: 2, SeqNo: synod.SeqNo(seqno)})
		if (err == nil) != want {
			t.Errorf("entry %d: got %v, want known: %t", seqno, err, want)
		}
	}
}
