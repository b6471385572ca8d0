package report_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/ledgerapp/wire"
	"synod/internal/verify/report"
	"synod/receipt"
)

// testService signs whatever a test asks for. It is its own node.
type testService struct {
	trusted.Identity
	key *ecdsa.PrivateKey
}

func newTestService() testService {
	key := testkit.Must(identity.NewKey(identity.Secp384r1))
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=service", NotBefore: time.Now(), Days: 1}))
	return testService{trusted.FromCertificate(testkit.Must(x509.ParseCertificate(der))), key}
}

func (s testService) endorse(old testService, first, last string) []byte {
	return testkit.Must(cose.SignEndorsement(s.key, cose.Endorsement{
		EpochStart: testkit.Must(synod.ParseTxID(first)), EpochEnd: testkit.Must(synod.ParseTxID(last)), EndorsedKey: old.Certificate().RawSubjectPublicKeyInfo,
	}))
}

func (s testService) root(tx string, root [32]byte) *receipt.SignedRoot {
	id := testkit.Must(synod.ParseTxID(tx))
	return &receipt.SignedRoot{TxID: id, Root: root, Signature: testkit.Must(cose.SignLedger(s.key, cose.LedgerSignature{TxID: id, KID: s.Fingerprint()}, root))}
}

func (s testService) receipt(tx string, claims [32]byte) *receipt.Receipt {
	r := receipt.New(receipt.Signature{NodeID: identity.NodeIDOf(&s.key.PublicKey), Cert: string(s.PEM())},
		receipt.LeafComponents{CommitEvidence: "ce:" + tx + ":00", ClaimsDigest: claims}, []receipt.Step{{}})
	r.Signature = testkit.Must(identity.SignDigest(s.key, r.Root()))
	return r
}

// verdicts signs a transaction in each form, and returns who vouches for it according to each verifier.
func (s testService) verdicts(t *testing.T, tx string, services trusted.List, endorsements []string) map[string]string {
	t.Helper()
	describe := func(signer report.Signer, err error) string {
		if (signer.Trusted == nil) != (err != nil) {
			t.Errorf("got both %s and the error %v", signer.Describe(), err)
		}
		return signer.Describe()
	}
	ofReceipt := func(body []byte) string {
		v, err := report.VerifyReceipt(body, services, receipt.Options{})
		failed := slices.ContainsFunc(v.Steps, func(s report.Step) bool { return s.Result == report.Failed })
		if v.Verified != (err == nil) || v.Verified == failed {
			t.Errorf("got %+v with the error %v", v, err)
		}
		return describe(v.Signer, err)
	}
	claim := wire.NewClaim("c", "contents", make([]byte, wire.SecretKeySize))
	r := s.receipt(tx, claim.Digest())
	r.ServiceEndorsements = endorsements
	body := testkit.Must(json.Marshal(r))
	proof := wire.Proof{ApplicationClaims: []wire.Claim{claim}, Receipt: wire.FromCCF(body), TransactionID: tx}
	inclusion := cose.InclusionProof{CommitEvidence: r.LeafComponents.CommitEvidence, ClaimsDigest: claim.Digest(), Path: merkle.Path(r.Proof)}
	root := s.root(tx, r.Root())
	_, signer, err := report.VerifyRecord(wire.Record{Proof: proof}, services, nil)
	return map[string]string{
		"record":          describe(signer, err),
		"JSON":            ofReceipt(body),
		"entry's receipt": ofReceipt(testkit.Must(json.Marshal(proof))),
		"COSE":            ofReceipt(testkit.Must(cose.Receipt(root.Signature, inclusion))),
		"root":            describe(report.VerifyRoot(root, services)),
		"fork":            describe(report.VerifyFork(&receipt.Fork{Older: root, Newer: s.root(tx, [32]byte{1})}, services)),
	}
}

func TestEarlierKeyCountsOnlyForItsTransactions(t *testing.T) {
	a, b, c, other := newTestService(), newTestService(), newTestService(), newTestService()
	certificates := []*x509.Certificate{a.Certificate(), b.Certificate(), other.Certificate()}
	history := testkit.Must(c.WithEarlier([][]byte{c.endorse(b, "4.11", "5.20"), b.endorse(a, "2.1", "2.10")}, certificates)).HistoryPEM()
	byB := func(old testService) []string {
		return []string{testkit.Must(identity.EndorseService(old.Certificate(), 1, 99, b.key, b.Certificate()))}
	}
	const refused = "no trusted key"
	present := "trusted key " + c.Fingerprint()
	earlier := present + ", which endorses the earlier key "
	for name, test := range map[string]struct {
		file         []byte
		by           testService
		tx, want     string
		endorsements []string
	}{
		"the present key":          {history, c, "7.30", present, nil},
		"the first of the range":   {history, b, "4.11", earlier + b.Fingerprint(), nil},
		"the last of the range":    {history, b, "5.20", earlier + b.Fingerprint(), nil},
		"before the range":         {history, b, "4.10", refused, nil},
		"after the range":          {history, b, "5.21", refused, nil},
		"a later view":             {history, b, "7.15", refused, nil},
		"saved between recoveries": {history, a, "2.5", earlier + a.Fingerprint(), byB(a)},
		"an old key's own choice":  {history, other, "4.15", refused, byB(other)},
		"not endorsed":             {history, other, "2.5", refused, nil},
		"endorsements removed":     {bytes.ReplaceAll(history, []byte("ENDORSEMENT"), []byte("NOTHING")), b, "4.11", refused, nil},
		"a renewal is appended":    {slices.Concat(history, c.PEM()), b, "4.11", earlier + b.Fingerprint(), nil},
		"knowingly listed":         {slices.Concat(other.PEM(), history), other, "2.5", "trusted key " + other.Fingerprint(), nil},
	} {
		for verifier, got := range test.by.verdicts(t, test.tx, testkit.Must(trusted.ParseList(test.file)), test.endorsements) {
			if got != test.want {
				t.Errorf("%s, %s: got %q, want %q", name, verifier, got, test.want)
			}
		}
	}
	for verifier, got := range c.verdicts(t, "7.30", nil, nil) {
		if got != refused {
			t.Errorf("an empty list, %s: got %q", verifier, got)
		}
	}
	if _, err := trusted.ParseList(bytes.Replace(history, c.PEM(), other.PEM(), 1)); !errors.Is(err, cose.ErrNotEndorsed) {
		t.Errorf("another service's endorsements: got %v, want a refusal", err)
	}
	if testkit.Must(trusted.Parse(history)).Earlier()[0].Covers(synod.TxID{}) == nil {
		t.Error("an earlier key covers a receipt without a transaction")
	}
}

func TestTwoListedServicesAreNoFork(t *testing.T) {
	a, b := newTestService(), newTestService()
	fork := &receipt.Fork{Older: a.root("2.5", [32]byte{1}), Newer: b.root("2.5", [32]byte{2})}
	if _, err := report.VerifyFork(fork, trusted.List{a.Identity, b.Identity}); !errors.Is(err, receipt.ErrWrongService) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestReceiptCutToItsLeafProvesNoContent(t *testing.T) {
	s := newTestService()
	r := s.receipt("2.5", [32]byte{1})
	parts := *r.LeafComponents
	evidence := sha256.Sum256([]byte(parts.CommitEvidence))
	r.Leaf, r.LeafComponents = new(parts.Digest()), nil
	for name, o := range map[string]receipt.Options{
		"transaction":         {TxID: synod.TxID{View: 2, SeqNo: 5}},
		"no claims":           {Claims: &[32]byte{}},
		"hashes as the entry": {Entry: slices.Concat(parts.WriteSetDigest[:], evidence[:], parts.ClaimsDigest[:])},
	} {
		v, err := report.VerifyReceipt(testkit.Must(json.Marshal(r)), trusted.List{s.Identity}, o)
		text := string(testkit.Must(json.Marshal(v)))
		if err == nil || v.Verified || v.Trusted != nil || strings.Contains(text, "over 1 siblings") {
			t.Errorf("%s: got %s, want a refusal without the receipt's root", name, text)
		}
	}
}
