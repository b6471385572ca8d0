package host_test

import (
	"testing"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/node/host"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// A former node can respond to a join request with names of its own, and the true ledger follows.
func TestSignatureNamesComeFromTheLedger(t *testing.T) {
	h := &host.Host{Store: kv.New(), Issuer: "told issuer", Subject: "told subject"}
	if issuer, subject := h.SignedAs(); issuer != h.Issuer || subject != h.Subject {
		t.Errorf("before the first signature: got %q and %q, want %q and %q", issuer, subject, h.Issuer, h.Subject)
	}
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range [][2]string{{"true issuer", "true subject"}, {"", ""}} {
		id := synod.TxID{View: 2, SeqNo: h.Store.Tip().SeqNo + 1}
		envelope, err := cose.SignLedger(key, cose.LedgerSignature{KID: identity.ServiceKID(&key.PublicKey), Issuer: want[0], Subject: want[1], TxID: id}, [32]byte{})
		if err != nil {
			t.Fatal(err)
		}
		tx := h.Store.Begin()
		if err := tables.PutJSON(tx, tables.COSESignatures, tables.UnitKey(), tables.Bytes(envelope)); err != nil {
			t.Fatal(err)
		}
		if err := h.Store.Commit(tx.WriteSet(), id); err != nil {
			t.Fatal(err)
		}
		tx.Release()
		if issuer, subject := h.SignedAs(); [2]string{issuer, subject} != want {
			t.Errorf("after signature %d: got %q and %q, want %q", i, issuer, subject, want)
		}
	}
}
