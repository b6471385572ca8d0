package ledger_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"testing"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/faultfs"
	"synod/internal/store/tables"
)

// history is a ledger whose signatures have real trees.
type history struct {
	entries [][]byte // entries[0] has seqno 1
	kept    []bool
}

// makeHistory makes one entry for each letter: an application's (a), a vote (v), a signature (s), a signature that ends
// its file (E), or a signature that begins a view (n). An application's entry has about size bytes.
func makeHistory(letters string, size int) history {
	var h history
	tree, signed, view := merkle.New(), uint64(0), synod.View(2)
	write := func(name string, value []byte) kv.MapWrites {
		return kv.MapWrites{Name: name, Writes: []kv.Write{{Key: tables.UnitKey(), Value: value}}}
	}
	for i, letter := range letters {
		var ws kv.WriteSet
		var flags byte
		var cipher []byte
		switch letter {
		case 'a':
			ws.Maps = append(ws.Maps, write("public:app", []byte(personal)))
			cipher = make([]byte, size)
		case 'v':
			ws.Maps = append(ws.Maps, write("public:app", nil), write(tables.Proposals, []byte("vote")))
		default:
			leaves, _ := tree.Serialise(signed, tree.MaxIndex())
			signed = tree.MaxIndex() + 1
			ws.Maps = append(ws.Maps, write(tables.Signatures, make([]byte, 1500)), write(tables.Tree, leaves))
		}
		if letter == 'E' {
			flags = ledger.FlagForceChunkAfter
		}
		if letter == 'n' {
			view++
		}
		id := synod.TxID{View: view, SeqNo: synod.SeqNo(i + 1)} //nolint:gosec // a small seqno
		public := kv.AppendDomain(ledger.AppendPublicHeader(nil, id.SeqNo, [32]byte{}, sha256.Sum256([]byte(id.String()))), &ws, true)
		raw := ledger.Build(flags, [16]byte{}, ledger.IV(id), public, cipher)
		e, _ := ledger.ParseEntry(raw)
		tree.Append(e.Leaf())
		h.entries = append(h.entries, raw)
		h.kept = append(h.kept, letter != 'a')
	}
	return h
}

// personal is in each entry of an application.
const personal = "a salary"

// usual has the files 1-6, 7-14 and 15-18, and the open one 19.
const usual = "vaasaE" + "aavanaaE" + "avaE" + "aas"

func (h history) last() synod.SeqNo { return synod.SeqNo(len(h.entries)) }

// open returns a log with all entries, committed.
func (h history) open(t testing.TB, cfg ledger.Config) *ledger.Log {
	t.Helper()
	l := open(t, cfg)
	t.Cleanup(func() { _ = l.Close() })
	testkit.NoError(t, l.Append(1, h.entries))
	testkit.NoError(t, l.Commit(h.last()))
	return l
}

// wantPruned checks that a log has exactly the entries that remain after pruning up to a seqno.
func (h history) wantPruned(t testing.TB, l *ledger.Log, upTo synod.SeqNo) {
	t.Helper()
	next := h.last()
	for seqno := h.last(); seqno > 0; seqno-- {
		got, err := l.Read(seqno, h.last(), 0)
		if seqno <= upTo && !h.kept[seqno-1] {
			dropped, ok := errors.AsType[*ledger.PrunedError](err)
			if !ok || *dropped != (ledger.PrunedError{SeqNo: seqno, Next: next}) || !errors.Is(err, ledger.ErrNotFound) {
				t.Fatalf("dropped entry %d: %v, want next %d", seqno, err, next)
			}
			continue
		}
		testkit.NoError(t, err)
		for i, e := range got {
			if !bytes.Equal(e, h.entries[int(seqno)-1+i]) { //nolint:gosec // a small seqno
				t.Fatalf("entry %d of the read from %d differs", i, seqno)
			}
		}
		next = seqno
	}
}

func TestPruneKeepsTheServiceEntriesAndAllLeaves(t *testing.T) {
	h := makeHistory(usual, 100)
	disk := faultfs.New()
	l := h.open(t, ledger.Config{FS: disk})
	for upTo := synod.SeqNo(1); upTo <= 18; upTo++ {
		testkit.NoError(t, l.Prune(t.Context(), upTo))
		left, err := l.Sweep(upTo)
		if err != nil || len(left) != 0 {
			t.Fatalf("up to %d: left %v, %v", upTo, left, err)
		}
		for _, log := range []*ledger.Log{l, open(t, ledger.Config{FS: disk})} {
			h.wantPruned(t, log, upTo)
			if log.PrunedTo() != upTo || log.First() != upTo+1 || log.Oldest() != 1 {
				t.Fatalf("up to %d: pruned to %d, first %d, oldest %d", upTo, log.PrunedTo(), log.First(), log.Oldest())
			}
		}
		var seen synod.SeqNo
		testkit.NoError(t, ledger.Walk(dir, ledger.WalkOptions{FS: disk, Pruned: true}, func(_ ledger.Place, e *ledger.Entry) error {
			want, _ := ledger.ParseEntry(h.entries[seen])
			isDropped := seen < upTo && !h.kept[seen]
			if e.TxID != want.TxID || e.Leaf() != want.Leaf() || e.Pruned != isDropped || e.Kept() != h.kept[seen] {
				t.Errorf("up to %d: entry %s, pruned %t", upTo, e.TxID, e.Pruned)
			}
			seen++
			return nil
		}))
		if seen != 18 {
			t.Fatalf("up to %d: %d entries", upTo, seen)
		}
		for seqno, want := range map[synod.SeqNo]synod.SeqNo{1: 4, 4: 6, 6: 11, 9: 11, 12: 14, 14: 18} {
			if got, err := l.SignatureAfter(seqno, h.last()); got != want {
				t.Errorf("up to %d: signature after %d is %d, %v", upTo, seqno, got, err)
			}
		}
	}
	wantNames(t, disk, "ledger_1-6.pruned_6", "ledger_15-18.pruned_18", "ledger_19", "ledger_7-14.pruned_14")
	if suspects := l.TakeSuspects(); len(suspects) != 0 {
		t.Errorf("suspects %v", suspects)
	}
}
