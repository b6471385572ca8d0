package snapshot

import (
	"errors"
	"testing"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
)

// A client with the ledger secret writes a file, and an application records its digest as claims.
func TestCOSEReceiptOfRunningService(t *testing.T) {
	s, f := newService(t, 2), newMemory()
	e := testkit.Must(write(t.Context(), f, s.state()))
	leaf := s.commit(&kv.WriteSet{Maps: []kv.MapWrites{{Name: "public:app", Writes: []kv.Write{{Key: []byte("a"), Value: []byte("b")}}}}}, e.Digest)
	at := s.store.Tip().SeqNo
	s.sign()
	f.b = append(f.b, testkit.Must(cose.Receipt(s.sig.COSE, cose.InclusionProof{
		WriteSetDigest: leaf.WriteSetDigest, CommitEvidence: leaf.CommitEvidence, ClaimsDigest: e.Digest,
		Path: testkit.Must(s.tree.Path(at, at)),
	}))...)
	for name, x := range map[string]struct {
		running string
		want    error
	}{
		"no service":       {"", ErrEvidence},
		"the same service": {string(s.cert) + "\n", ErrEvidence},
		"after a recovery": {string(newService(t, 4).cert), nil},
	} {
		if _, err := loadBytes(f.b, Trust{Service: s.cert, Running: x.running}, s.chain); !errors.Is(err, x.want) {
			t.Errorf("%s: %v, want %v", name, err, x.want)
		}
	}
}

func TestReplacedBetweenLoads(t *testing.T) {
	s := newService(t, 2)
	first, _ := s.snapshot()
	second, _ := s.snapshot()
	trust := Trust{Service: s.cert, Digest: digestOf(first)}
	if _, err := loadBytes(first, trust, s.chain); err != nil {
		t.Errorf("the same file: %v", err)
	}
	if _, err := loadBytes(second, trust, s.chain); !errors.Is(err, ErrReplaced) {
		t.Errorf("another valid file: %v", err)
	}
}

// The ledger of an isolated primary can have another entry in the place of the evidence.
func TestLedgerWithOtherEnd(t *testing.T) {
	s := newService(t, 2)
	file, trust := s.snapshot()
	trust.Evidence = func(synod.SeqNo) ([]byte, error) { return s.entries[1], nil }
	if _, err := loadBytes(file, trust, s.chain); err != nil {
		t.Error(err)
	}
}
