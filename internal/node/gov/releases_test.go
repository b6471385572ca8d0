package gov_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/crypto/jwk"
	"synod/internal/store/tables"
)

// TestProposalsForOtherReleases has what members of CCF 4 to 7 expect of a constitution.
func TestProposalsForOtherReleases(t *testing.T) {
	s := newService(t, constitutions.Default()+`
		actions.set("acme_of_ccf", new Action(() => {}, (args) => ccf.node.triggerACMERefresh(args.interfaces)));`)
	m := s.addMembers(1)
	for i, name := range []string{"trigger_acme_refresh", "acme_of_ccf"} {
		a := s.accept(m, action(t, name, args{"interfaces": []string{"a"}}))
		if a.Status != 200 || s.log.count("WARN trigger_acme_refresh has no effect") != i+1 {
			t.Errorf("%s: %s, log %q", name, a.Body, s.log.lines)
		}
	}

	endpoint := args{"js_module": "a.js", "js_function": "f", "mode": "readwrite", "authn_policies": []string{}}
	a := s.accept(m, action(t, "set_js_app", args{"bundle": args{
		"modules":  []args{{"name": "a.js", "module": "export function f() {}"}},
		"metadata": args{"endpoints": args{"/a": args{"post": endpoint}}},
	}}))
	if row, _ := s.read(tables.Endpoints, "POST /a"); !strings.Contains(row, `"forwarding_required":"always"`) {
		t.Errorf("%s, row %s", a.Body, row)
	}

	weak, err := rsa.GenerateKey(rand.Reader, 1024) //nolint:gosec // it must be refused
	if err != nil {
		t.Fatal(err)
	}
	text, err := jwk.WritePublic(weak.Public())
	if err != nil {
		t.Fatal(err)
	}
	key := args{"kid": "k", "kty": "RSA", "e": "AQAB", "n": base64.RawURLEncoding.EncodeToString(weak.N.Bytes())}
	for want, proposal := range map[string]string{
		"encryption_pub_key must be at least 2048 bits": action(t, "set_member", args{"cert": m[0].CertPEM, "encryption_pub_key": text}),
		"keys[0].n must be at least 2048 bits":          action(t, "set_jwt_issuer", args{"issuer": "i", "jwks": args{"keys": []args{key}}}),
		`"member_id": "` + m[0].id:                      action(t, "remove_member", args{"cert": m[0].CertPEM}),
	} {
		if a := s.propose(m[0], proposal); a.Status != 400 || !strings.Contains(a.message(), want) {
			t.Errorf("%s, want %s", a.Body, want)
		}
	}
}

// TestResolveSeesItsProposal: constitutions such as that of Azure Clean Room read the row of
// the proposal that they resolve.
func TestResolveSeesItsProposal(t *testing.T) {
	s := newService(t, plain)
	m := s.addMembers(1)
	a := s.accept(m, parts(t, map[string]string{"resolve": `
		const info = ccf.bufToJsonCompatible(ccf.kv["public:ccf.gov.proposals_info"].get(ccf.strToBuf(proposalId)));
		info.ballots[proposerId] ? "Accepted" : info.state`}))
	if a.Status != 200 || a.value(t, "proposalState") != "Accepted" || a.value(t, "ballotCount") != 1.0 {
		t.Errorf("got %s, want status 200, proposalState Accepted and ballotCount %v", a.Body, 1.0)
	}
}
