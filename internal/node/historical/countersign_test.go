package historical

import (
	"crypto/ecdsa"
	"crypto/x509"
	"testing"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/receipt"
)

// A node signs a root once, and only if the present service has signed it.
func TestCountersign(t *testing.T) {
	root := [32]byte{1}
	signed := func() (*ecdsa.PrivateKey, []byte) {
		key, err := identity.NewKey(identity.Secp384r1)
		if err != nil {
			t.Fatal(err)
		}
		envelope, err := cose.SignLedger(key, cose.LedgerSignature{TxID: synod.TxID{View: 2, SeqNo: 5}}, root)
		if err != nil {
			t.Fatal(err)
		}
		return key, envelope
	}
	key, ours := signed()
	_, foreign := signed()
	calls := 0
	h := New(Config{
		Service:  func() (*ecdsa.PrivateKey, *x509.Certificate) { return key, nil },
		SignRoot: func(root [32]byte) (receipt.Signature, error) { calls++; return receipt.Signature{Root: root}, nil },
	})
	for name, c := range map[string]struct {
		root     [32]byte
		envelope []byte
	}{"another service": {root, foreign}, "another root": {[32]byte{2}, ours}, "no signature": {root, nil}} {
		if _, err := h.Countersign(c.root, c.envelope); err == nil || calls > 0 {
			t.Errorf("%s: %d signatures, %v", name, calls, err)
		}
	}
	for range 2 {
		if sig, err := h.Countersign(root, ours); err != nil || sig.Root != root || calls != 1 {
			t.Errorf("%d signatures, %+v, %v", calls, sig, err)
		}
	}
}
