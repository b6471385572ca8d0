package ledger_test

import (
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

// BenchmarkOpen opens a directory whose newest chunk has 64 MiB, of which every byte is
// written again.
func BenchmarkOpen(b *testing.B) {
	const entries, size = 1 << 10, 64 << 10
	where := b.TempDir()
	l, err := ledger.Open(ledger.Config{Dir: where})
	testkit.NoError(b, err)
	for seqno := synod.SeqNo(1); seqno <= entries; seqno++ {
		testkit.NoError(b, l.Append(seqno, [][]byte{makeEntry(synod.TxID{View: 2, SeqNo: seqno}, plain, size, 1)}))
	}
	testkit.NoError(b, l.Close())
	b.SetBytes(entries * size)
	for b.Loop() {
		l, err := ledger.Open(ledger.Config{Dir: where})
		testkit.NoError(b, err)
		testkit.NoError(b, l.Close())
	}
}
