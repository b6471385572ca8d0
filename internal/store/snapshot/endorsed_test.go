package snapshot

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/receipt"
)

// A recovered service gives anybody an endorsement of its previous key, which a former node has.
// A founding statement must not name the new key for that node's snapshot.
func TestEndorsedEarlierKeySignsNoSnapshotOfTheService(t *testing.T) {
	old, now := newService(t, 2), newService(t, 4)
	oldKey, nowKey := old.signer.ServiceKey, now.signer.ServiceKey
	oldCert, nowCert := testkit.Must(identity.ParseCertPEM(old.cert)), testkit.Must(identity.ParseCertPEM(now.cert))
	endorsement := testkit.Must(identity.EndorseService(oldCert, 1, 100, nowKey, nowCert))
	f := newMemory()
	_, signed := old.record(testkit.Must(write(t.Context(), f, old.state())))

	chained, direct := *signed, *signed
	chained.ServiceEndorsements = []string{endorsement}
	direct.Cert, direct.NodeID = endorsement, identity.NodeIDOf(&oldKey.PublicKey)
	direct.Signature = testkit.Must(identity.SignDigest(oldKey, direct.Root()))
	for name, rec := range map[string]*receipt.Receipt{"a node of the earlier key": &chained, "the endorsement as a node's certificate": &direct} {
		testkit.Must(rec.Verify(receipt.Options{ServiceCert: now.cert}))
		file := append(bytes.Clone(f.b), testkit.Must(json.Marshal(rec))...)
		if _, err := Verify(bytes.NewReader(file), int64(len(file)), Trust{Service: now.cert}); !errors.Is(err, receipt.ErrWrongService) {
			t.Errorf("%s: got %v, want %v", name, err, receipt.ErrWrongService)
		}
	}
}
