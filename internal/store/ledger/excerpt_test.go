package ledger_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"slices"
	"testing"

	"synod"
	"synod/internal/store/ledger"
)

type countedFile struct {
	bytes []byte
	read  int
}

func (f *countedFile) ReadAt(b []byte, at int64) (int, error) {
	f.read += len(b)
	return bytes.NewReader(f.bytes).ReadAt(b, at)
}

func TestExcerptOfAnOpenChunkReadsOnlyItsEnd(t *testing.T) {
	t.Parallel()
	sample, err := os.ReadFile("../check/testdata/ledger/ledger_31-59.committed")
	if err != nil {
		t.Fatal(err)
	}
	entry := sample[8:][:8+binary.LittleEndian.Uint64(sample[8:])>>16]
	f := &countedFile{bytes: make([]byte, 8)}
	add := func(view uint32, first, last uint64, padding int) {
		for seqno := first; seqno <= last; seqno++ {
			e := append(slices.Clone(entry), make([]byte, padding)...)
			binary.LittleEndian.PutUint64(e, binary.LittleEndian.Uint64(e)+uint64(padding)<<16) //nolint:gosec // a few bytes
			binary.LittleEndian.PutUint64(e[ledger.IVAt:], seqno)
			binary.LittleEndian.PutUint32(e[ledger.IVAt+8:], view)
			at := ledger.PublicAt + 1
			binary.LittleEndian.PutUint64(e[at:], seqno)
			f.bytes = append(f.bytes, e...)
		}
	}
	marks := &ledger.Marks{}
	want := func(before synod.SeqNo, last synod.TxID) {
		t.Helper()
		var got []synod.TxID
		for e, err := range (ledger.Excerpt{Before: before, Count: 2, Marks: marks}).Read(f, int64(len(f.bytes)), 1) {
			if err != nil || !bytes.HasPrefix(f.bytes[e.Offset:], e.Raw) {
				t.Fatalf("got position %d, %v", e.Offset, err)
			}
			got = append(got, e.TxID)
		}
		if len(got) != 2 || got[1] != last {
			t.Errorf("got %v, want two entries up to %s", got, last)
		}
	}
	add(2, 1, 5000, 0)
	want(0, synod.TxID{View: 2, SeqNo: 5000})

	f.read = 0
	add(2, 5001, 5010, 0)
	f.bytes = f.bytes[:len(f.bytes)-1] // the node is still writing
	want(0, synod.TxID{View: 2, SeqNo: 5009})
	if most := 200 * len(entry); f.read > most {
		t.Errorf("read %d of %d bytes, want at most %d", f.read, len(f.bytes), most)
	}
	want(1001, synod.TxID{View: 2, SeqNo: 1000})

	f.bytes = f.bytes[:8+4000*len(entry)] // a new primary replaces the end
	add(3, 4001, 5500, 3)
	want(0, synod.TxID{View: 3, SeqNo: 5500})
}
