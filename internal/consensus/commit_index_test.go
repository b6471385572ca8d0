package consensus

import (
	"testing"

	"synod"
)

func TestSignedIndexForgetsTheOldestAndNamesNoWrongSignature(t *testing.T) {
	var r Replica
	const last = 2 * (signedMax + 1)
	for seqno := synod.SeqNo(2); seqno <= last; seqno += 2 {
		r.signed.add(seqno)
	}
	if n := len(r.signed.seqnos); n > signedMax {
		t.Errorf("got %d signatures, want at most %d", n, signedMax)
	}
	for seqno := range synod.SeqNo(last) {
		if at, ok := r.SignatureAfter(seqno); ok != (seqno >= signedMax) || ok && at != seqno/2*2+2 {
			t.Fatalf("after %d: got %d and %t", seqno, at, ok)
		}
	}
}
