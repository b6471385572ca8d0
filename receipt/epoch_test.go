package receipt

import (
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/lab/testkit"
)

func newIdentity() (*ecdsa.PrivateKey, *x509.Certificate) {
	key := testkit.Must(identity.NewKey(identity.Secp384r1))
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", NotBefore: time.Now(), Days: 1}))
	return key, testkit.Must(x509.ParseCertificate(der))
}

func TestJSONEndorsementHoldsOnlyInItsEpoch(t *testing.T) {
	key, cert := newIdentity()
	oldKey, oldCert := newIdentity()
	ownKey, ownCert := newIdentity()
	endorsement := testkit.Must(identity.EndorseService(oldCert, 10, 20, key, cert))
	csr := testkit.Must(identity.NewCSR(ownKey, "CN=CCF Node", nil))
	for name, c := range map[string]struct {
		key   *ecdsa.PrivateKey
		chain []string
	}{
		"a node of the old key":   {ownKey, []string{testkit.Must(identity.Endorse(csr, oldKey, oldCert, time.Now(), 1)), endorsement}},
		"the endorsement as node": {oldKey, []string{endorsement}},
		"a wider endorsement by the old key": {ownKey, []string{
			testkit.Must(identity.Endorse(csr, ownKey, ownCert, time.Now(), 1)), testkit.Must(identity.EndorseService(ownCert, 1, 99, oldKey, oldCert)), endorsement,
		}},
	} {
		for id, want := range map[string]error{"4.9": ErrWrongService, "4.10": nil, "4.20": nil, "6.21": ErrWrongService, "none": ErrWrongService} {
			r := Receipt{NodeID: identity.NodeIDOf(&c.key.PublicKey), Cert: c.chain[0], ServiceEndorsements: c.chain[1:], Proof: []Step{{}}}
			if id == "none" {
				r.Leaf = &[32]byte{1}
			} else {
				r.LeafComponents = &LeafComponents{CommitEvidence: "ce:" + id + ":00"}
			}
			r.Signature = testkit.Must(identity.SignDigest(c.key, r.Root()))
			if _, err := r.Verify(Options{ServiceCert: []byte(identity.CertPEM(cert.Raw))}); !errors.Is(err, want) {
				t.Errorf("%s, transaction %s: got %v, want %v", name, id, err, want)
			}
		}
	}
}

func TestCOSEEndorsementHoldsOnlyInItsEpoch(t *testing.T) {
	key, cert := newIdentity()
	oldKey, _ := newIdentity()
	endorse := func(by *ecdsa.PrivateKey, start, end string) []byte {
		return testkit.Must(cose.SignEndorsement(by, cose.Endorsement{
			EpochStart: testkit.Must(synod.ParseTxID(start)), EpochEnd: testkit.Must(synod.ParseTxID(end)), EndorsedKey: testkit.Must(identity.PublicKeyDER(&oldKey.PublicKey)),
		}))
	}
	genuine := endorse(key, "4.10", "4.20")
	for name, c := range map[string]struct {
		id, signature string
		endorsements  [][]byte
		want          error
	}{
		"in the epoch":      {"4.19", "4.20", [][]byte{genuine}, nil},
		"a later one":       {"6.21", "4.20", [][]byte{genuine}, ErrWrongService},
		"a later signature": {"4.19", "6.22", [][]byte{genuine}, ErrWrongService},
		"an epoch that starts after its end": {
			"6.21", "6.22", [][]byte{genuine, endorse(oldKey, "10.100", "2.9"), endorse(oldKey, "2.1", "8.99")}, ErrWrongService,
		},
	} {
		leaf := LeafComponents{CommitEvidence: "ce:" + c.id + ":00"}
		proof := cose.InclusionProof{CommitEvidence: leaf.CommitEvidence, Path: merkle.Path{{}}}
		signature := cose.LedgerSignature{TxID: testkit.Must(synod.ParseTxID(c.signature)), KID: identity.ServiceKID(&oldKey.PublicKey)}
		r := testkit.Must(ParseCOSE(testkit.Must(cose.Receipt(testkit.Must(cose.SignLedger(oldKey, signature, proof.Path.Root(leaf.Digest()))), proof))))
		if _, err := r.Verify(Options{ServiceCert: []byte(identity.CertPEM(cert.Raw)), Endorsements: c.endorsements}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
