package snapshot

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"synod/internal/crypto/identity"
	"synod/receipt"
)

// A recovered service gives anybody an endorsement of its previous key, which a former node has.
// A founding statement must not name the new key for that node's snapshot.
func TestEndorsedEarlierKeySignsNoSnapshotOfTheService(t *testing.T) {
	old, now := newService(t, 2), newService(t, 4)
	oldKey, nowKey := old.signer.ServiceKey, now.signer.ServiceKey
	oldCert, nowCert := must1(identity.ParseCertPEM(old.cert))(t), must1(identity.ParseCertPEM(now.cert))(t)
	endorsement := must1(identity.EndorseService(oldCert, 1, 100, nowKey, nowCert))(t)
	f := newMemory()
	_, signed := old.record(must1(write(t.Context(), f, old.state()))(t))

	chained, direct := *signed, *signed
	chained.ServiceEndorsements = []string{endorsement}
	direct.Cert, direct.NodeID = endorsement, identity.NodeIDOf(&oldKey.PublicKey)
	direct.Signature = must1(identity.SignDigest(oldKey, direct.Root()))(t)
	for name, rec := range map[string]*receipt.Receipt{"a node of the earlier key": &chained, "the endorsement as a node's certificate": &direct} {
		must1(rec.Verify(receipt.Options{ServiceCert: now.cert}))(t)
		file := append(bytes.Clone(f.b), must1(json.Marshal(rec))(t)...)
		if _, err := Verify(bytes.NewReader(file), int64(len(file)), Trust{Service: now.cert}); !errors.Is(err, receipt.ErrWrongService) {
			t.Errorf("%s: got %v, want %v", name, err, receipt.ErrWrongService)
		}
	}
}
