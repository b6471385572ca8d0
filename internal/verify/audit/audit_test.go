package audit

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
	"unicode"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/cose/cosetest"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/store/tables"
)

type party struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

func newParty() party {
	key := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	der := testkit.Must(identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=a", NotBefore: time.Now(), Days: 1}))
	return party{key, testkit.Must(x509.ParseCertificate(der))}
}

func (p party) pem() string { return identity.CertPEM(p.cert.Raw) }

func tx(view synod.View, seqno synod.SeqNo) synod.TxID { return synod.TxID{View: view, SeqNo: seqno} }

func (p party) endorses(old party, first, last synod.TxID) tables.COSEEndorsement {
	e := cose.Endorsement{IssuedAt: 1, EpochStart: first, EpochEnd: last, EpochRoot: make([]byte, 32), EndorsedKey: old.cert.RawSubjectPublicKeyInfo}
	return tables.COSEEndorsement{Endorsement: testkit.Must(cose.SignEndorsement(p.key, e)), EndorsingKey: p.cert.RawSubjectPublicKeyInfo}
}

func TestEndorsementsLeadIntoThePast(t *testing.T) {
	a, b, c := newParty(), newParty(), newParty()
	forged := a.endorses(b, tx(4, 11), tx(4, 20))
	forged.EndorsingKey = c.cert.RawSubjectPublicKeyInfo
	ba, cb := b.endorses(a, tx(2, 1), tx(2, 10)), c.endorses(b, tx(4, 11), tx(4, 20))
	for name, test := range map[string]struct {
		rows              []tables.COSEEndorsement
		endorsed, problem string
	}{
		"two recoveries":      {[]tables.COSEEndorsement{ba, cb}, "true true", ""},
		"not opened yet":      {[]tables.COSEEndorsement{ba}, "false false", ""},
		"one never opened":    {[]tables.COSEEndorsement{c.endorses(a, tx(2, 1), tx(4, 20))}, "true false", ""},
		"signed by another":   {[]tables.COSEEndorsement{ba, forged}, "false false", "does not verify"},
		"an old key goes on":  {[]tables.COSEEndorsement{b.endorses(a, tx(2, 1), tx(6, 30)), cb}, "false false", "not before the key that signed it"},
		"a key from the side": {[]tables.COSEEndorsement{c.endorses(newParty(), tx(2, 1), tx(2, 10))}, "false false", "does not have"},
	} {
		r := &Report{}
		r.identities(&Record{}, &History{Services: []service{{Certificate: a.pem()}, {Certificate: b.pem()}, {Certificate: c.pem()}}, Endorsements: test.rows}, c.cert)
		problems := strings.Join(r.Problems, "")
		if got := fmt.Sprint(r.Identities[0].Endorsed, r.Identities[1].Endorsed); got != test.endorsed ||
			!strings.Contains(problems, test.problem) || (problems == "") != (test.problem == "") {
			t.Errorf("%s: got endorsed %s and %q, want %s and %q", name, got, problems, test.endorsed, test.problem)
		}
	}
}

func TestReplacedKeyKeepsTheKeysBeforeIt(t *testing.T) {
	a, b, c := newParty(), newParty(), newParty()
	record := &Record{History: &History{
		Services:     []service{{Certificate: a.pem()}, {Certificate: b.pem()}, {Certificate: c.pem()}},
		Endorsements: []tables.COSEEndorsement{b.endorses(a, tx(2, 1), tx(2, 10)), c.endorses(b, tx(4, 11), tx(4, 20))},
	}}
	earlier := testkit.Must(record.WithEarlier(trusted.FromCertificate(b.cert))).Earlier()
	if len(earlier) != 1 || earlier[0].Fingerprint() != trusted.Fingerprint(a.cert) {
		t.Errorf("got %d earlier keys, want only the first key", len(earlier))
	}
}

func event(seqno synod.SeqNo, writes ...write) string {
	return fmt.Sprintf("id: 2.%d\ndata: %s\n\n", seqno, testkit.Must(json.Marshal(map[string]any{"writes": writes})))
}

func put(table, key string, value any) write {
	return write{Map: table, Key: []byte(key), Value: testkit.Must(json.Marshal(value))}
}

func TestSecondIdentityIsReportedAndBreaksNoChain(t *testing.T) {
	a, b := newParty(), newParty()
	unit, second := string(tables.UnitKey()), "\x01\x00\x00\x00\x00\x00\x00\x00"
	services := event(1, put(tables.Service, unit, tables.ServiceInfo{Cert: a.pem()})) + event(11, put(tables.Service, unit, tables.ServiceInfo{Cert: b.pem()}))
	endorsement := b.endorses(a, tx(2, 1), tx(2, 10))
	endorsement.EndorsementEpochBegin = tx(2, 1)
	first := put(tables.ServiceEndorsement, unit, endorsement)
	for name, c := range map[string]struct {
		writes       []write
		named, noted bool
	}{
		"one identity":         {[]write{first}, false, false},
		"in the history":       {[]write{first, put(tables.ServiceEndorsement, second, map[string]string{})}, false, true},
		"named by the service": {[]write{first}, true, true},
	} {
		h := testkit.Must(readHistory(strings.NewReader(services+event(12, c.writes...)), tx(2, 12)))
		r := &Report{}
		r.identities(&Record{SecondIdentity: c.named}, h, b.cert)
		if !r.Identities[0].Endorsed || strings.Contains(strings.Join(r.Notes, ""), "ML-DSA") != c.noted {
			t.Errorf("%s: got endorsed %t and the notes %q", name, r.Identities[0].Endorsed, r.Notes)
		}
	}
}

func TestHistoryNamesTheProposalThatIntroducedARow(t *testing.T) {
	voter := newParty()
	id := identity.MemberIDOf(voter.cert.Raw)
	accept := func(proposal string) write {
		return put(tables.ProposalsInfo, proposal, tables.ProposalInfo{State: tables.ProposalAccepted, ProposerID: id, FinalVotes: map[synod.MemberID]bool{id: true}})
	}
	ballot := func(proposal string) []byte {
		return testkit.Must(cosetest.SignGov(voter.key, string(id), cose.GovHeader{MsgType: cose.MsgBallot, ProposalID: proposal}, []byte("{}")))
	}
	name := map[string]any{"member_data": map[string]string{"name": "\x1b[2J\u202e\n" + strings.Repeat("x", 1e4)}}
	feed := event(1, write{Map: tables.MemberCerts, Key: []byte(id), Value: []byte(voter.pem())}, put(tables.Members, string(id), name)) +
		event(2, put(tables.SNPMeasurements, "kept", 1), put(tables.SNPMeasurements, "gone", 1), accept("first"), put(tables.COSEHistory, string(id), ballot("first"))) +
		event(3, put(tables.SNPMeasurements, "kept", 1), write{Map: tables.SNPMeasurements, Key: []byte("gone"), Deleted: true}, accept("again")) +
		event(4, put(tables.SNPMeasurements, "smuggled", 1))
	if _, err := readHistory(strings.NewReader(feed), tx(2, 5)); err == nil {
		t.Error("a part of a history was accepted")
	}
	h := testkit.Must(readHistory(strings.NewReader(feed+"id: 2.5\n\n"), tx(2, 5)))
	rec := &Record{History: h}
	rec.Answers.ServiceCertificate = voter.pem()
	r := testkit.Must(Check(rec, Options{}))
	if len(r.Code) != 2 || r.Code[0].ProposalID != "first" || r.Code[1].Origin != "without a vote, in 2.4" || len(h.Proposals) != 1 {
		t.Fatalf("got %+v and %d proposals, want kept by first, and smuggled without a vote", r.Code, len(h.Proposals))
	}
	vote := r.Proposals[0].Votes[0]
	if !vote.Signed || !vote.For || len([]rune(vote.Name)) != nameMax || strings.ContainsFunc(vote.Name, func(c rune) bool { return !unicode.IsPrint(c) }) {
		t.Errorf("got %+v, want a signed vote with a short, printable name", vote)
	}
	h.Proposals["first"].Ballots[id] = ballot("again")
	if r = testkit.Must(Check(rec, Options{})); r.Proposals[0].Votes[0].Signed || !strings.Contains(strings.Join(r.Problems, ""), "no ballot for this proposal") {
		t.Errorf("got %+v and %q, want the ballot of another proposal refused", r.Proposals, r.Problems)
	}
}

// fakeNode serves bodies by path, and 404 otherwise.
type fakeNode map[string]string

func (n fakeNode) Open(_ context.Context, path string) (int, io.ReadCloser, error) {
	path, _, _ = strings.Cut(path, "?")
	if body, ok := n[path]; ok {
		return statusOK, io.NopCloser(strings.NewReader(body)), nil
	}
	return 404, io.NopCloser(strings.NewReader(`{"error":{"code":"Hidden","message":"\u001b[2J"}}`)), nil
}

func (fakeNode) Certificate() []byte { return nil }

func TestHiddenRoutesAreNamed(t *testing.T) {
	now, before := newParty(), newParty()
	node := fakeNode{
		"/node/network":           string(testkit.Must(json.Marshal(map[string]any{"service_certificate": now.pem(), "recovery_count": 2}))),
		"/node/attestations/self": "{}", "/node/attestations": "{}", "/node/commit": `{"transaction_id":"2.5"}`,
		"/node/service/previous_identity": string(testkit.Must(json.Marshal(map[string]any{"previous_service_identity": before.pem()}))),
	}
	saved := append([]byte("\xef\xbb\xbf"), testkit.Must(json.Marshal(testkit.Must(Collect(t.Context(), node, "https://a"))))...)
	r := testkit.Must(Check(testkit.Must(ParseRecord(saved)), Options{}))
	notes := strings.Join(r.Notes, " ")
	for _, want := range []string{"does not serve its change feed", "does not serve /gov", "reports 2 recoveries, but shows only 1", "this is a record"} {
		if !strings.Contains(notes, want) || strings.Contains(notes, "\x1b") {
			t.Errorf("got %q, want printable text with %q", notes, want)
		}
	}
	if r.Accepted || len(r.Identities) != 2 || r.Identities[0].Endorsed {
		t.Errorf("got %+v, want no evidence accepted, and an earlier identity without endorsement", r)
	}
	node["/node/attestations"] = strings.Repeat(" ", responsesMax)
	if _, err := Collect(t.Context(), node, "https://a"); err == nil {
		t.Error("responses above the limit were read")
	}
	if _, err := ParseRecord([]byte(`{"version":2}`)); err == nil {
		t.Error("a record of a later version was read")
	}
}

func TestHorizonIsShownAsTheNodesWord(t *testing.T) {
	node := fakeNode{
		"/node/network":           string(testkit.Must(json.Marshal(map[string]any{"service_certificate": newParty().pem()}))),
		"/node/attestations/self": "{}", "/node/attestations": "{}",
	}
	for state, want := range map[string]synod.SeqNo{`{}`: 0, `{"retention":{"horizon":70}}`: 70} {
		node["/node/state"] = state
		r := testkit.Must(Check(testkit.Must(Collect(t.Context(), node, "https://a")), Options{}))
		isNoted := strings.Contains(strings.Join(r.Notes, " "), "transactions from 1 to 70")
		isUnsigned := strings.Contains(strings.Join(r.Unsigned, " "), "horizon")
		if r.Horizon != want || isNoted != (want > 0) || isUnsigned != (want > 0) {
			t.Errorf("%s: got the horizon %d, unsigned %q and the notes %q", state, r.Horizon, r.Unsigned, r.Notes)
		}
	}
}
