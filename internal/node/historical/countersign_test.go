package historical

import (
	"crypto/ecdsa"
	"crypto/x509"
	"testing"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/receipt"
)

// A node signs a root once, and only if the present service has signed it.
func TestCountersignsOnceAndOnlyRootsOfThisService(t *testing.T) {
	below := merkle.Children{{1}}
	root := below.Root()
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
		Service: func() *x509.Certificate { return &x509.Certificate{PublicKey: &key.PublicKey} },
		SignRoot: func(c merkle.Children) (receipt.Signature, error) {
			calls++
			return receipt.Signature{Root: c.Root()}, nil
		},
	})
	for name, c := range map[string]struct {
		root     merkle.Children
		envelope []byte
	}{"another service": {below, foreign}, "another root": {merkle.Children{{2}}, ours}, "no signature": {below, nil}} {
		if _, err := h.Countersign(c.root, c.envelope); err == nil || calls > 0 {
			t.Errorf("%s: %d signatures, %v", name, calls, err)
		}
	}
	for range 2 {
		if sig, err := h.Countersign(below, ours); err != nil || sig.Root != root || calls != 1 {
			t.Errorf("%d signatures, %+v, %v", calls, sig, err)
		}
	}
}
