package signedtime

import (
	"context"
	"net/http"
	"testing"
	"time"

	"synod"
	"synod/internal/node/nodewire"
)

// ledgerOf has a letter for each transaction: s for a signature, w for a write, g for one below the horizon, and o for
// one whose signature has no time. The time of a signature is ten times its seqno.
func ledgerOf(entries string) *Ledger {
	l := &Ledger{commit: nodewire.Commit{TransactionID: synod.TxID{View: 2, SeqNo: synod.SeqNo(len(entries))}}}
	l.signatureOf = func(_ context.Context, seqno synod.SeqNo) (Signature, error) {
		switch entries[seqno-1] {
		case 's', 'o':
			return Signature{}, synod.Errorf(http.StatusNotFound, synod.CodeResourceNotFound, "no receipt")
		case 'g':
			return Signature{}, synod.Errorf(http.StatusGone, synod.CodeHistoryGone, "gone")
		}
		for entries[seqno-1] != 's' {
			seqno++
		}
		return Signature{seqno, time.Unix(10*int64(seqno), 0)}, nil //nolint:gosec // a small seqno
	}
	return l
}

func TestLastBeforeCoversAllOlderWritesAndNoOthers(t *testing.T) {
	for _, entries := range []string{"ws", "wswwwwswswwsws", "wsswwswsswss", "ggsggggsgswwswws", "oooooooooswswws"} {
		l := ledgerOf(entries)
		for limit := range int64(10*len(entries) + 20) {
			found, err := l.LastBefore(t.Context(), time.Unix(limit, 5e8))
			if err != nil || found.SeqNo > 0 && found.Time.Unix() >= limit {
				t.Fatalf("%s before %d: got %+v, %v", entries, limit, found, err)
			}
			for seqno := found.SeqNo + 1; seqno <= l.Last(); seqno++ {
				signed, err := l.signatureOf(t.Context(), seqno)
				if err == nil && signed.Time.Unix() < limit {
					t.Fatalf("%s before %d: got %d, but the write %d is older too", entries, limit, found.SeqNo, seqno)
				}
			}
		}
	}
}

func TestSignatureCoversItself(t *testing.T) {
	for seqno, want := range map[synod.SeqNo]synod.SeqNo{1: 2, 2: 2, 3: 5, 5: 5} {
		got, err := ledgerOf("wswws").Covering(t.Context(), seqno)
		if err != nil || got.SeqNo != want {
			t.Errorf("%d: got %+v, %v, want the signature %d", seqno, got, err, want)
		}
	}
}
