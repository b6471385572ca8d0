package historical

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/store/kv"
)

func TestIndexedNodeKnowsLargeSignatures(t *testing.T) {
	const batch = manyLeaves + 10
	l := newLongLedger(t, 3, batch, false)
	index := func(h *History) { h.Follow("records", func(synod.TxID, kv.MapWrites) {}) }
	for name, c := range map[string]struct {
		prepare func(*History)
		reads   int // for a receipt
	}{
		"no index":  {func(h *History) { h.prepareSignatures(t.Context(), 0) }, 2},
		"committed": {func(h *History) { index(h); h.prepareSignatures(t.Context(), 0) }, 1},
		"scanned":   {func(h *History) { index(h); h.catchUp(t.Context(), h.all) }, 1},
	} {
		h := l.history(reader{})
		c.prepare(h)
		for i := range synod.SeqNo(largeMax) { // small signatures take no room from them
			h.signatures.put(&outlined{verifiedSignature: &verifiedSignature{id: synod.TxID{SeqNo: l.last.SeqNo + i + 1}}, min: l.last.SeqNo + i})
		}
		reads := countReads(h)
		for seqno := synod.SeqNo(5); seqno < l.last.SeqNo; seqno += batch {
			*reads = 0
			if _, err := receiptAt(h, seqno); err != nil || *reads != c.reads {
				t.Errorf("%s, entry %d: got %v after %d entries, want a receipt after %d", name, seqno, err, *reads, c.reads)
			}
		}
	}
}

// The files have right tags, but are not the ledger of the node's own tree.
func TestPreparedSignatureIsStillConfirmed(t *testing.T) {
	h := newLongLedger(t, 2, manyLeaves, false).history(reader{hardware: true})
	h.cfg.Tree = newLongLedger(t, 2, manyLeaves, false).tree
	h.Follow("records", func(synod.TxID, kv.MapWrites) {})
	if h.prepareSignatures(t.Context(), 0); h.signatures.after(5) == nil {
		t.Fatal("no signature was remembered")
	}
	if _, err := h.readOne(5); !errors.Is(err, ErrNotBelieved) || h.signatures.after(5) != nil {
		t.Errorf("got %v, want ErrNotBelieved and no remembered signature", err)
	}
}
