package portal_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha512"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"net/http"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/azure"
)

// browserKey is a member's key in a browser.
type browserKey struct {
	private             *ecdsa.PrivateKey
	certificate, public string
}

func newBrowserKey(t *testing.T) browserKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "contoso"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	share, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	spki, err := x509.MarshalPKIXPublicKey(&share.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	text := func(kind string, b []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	return browserKey{key, text("CERTIFICATE", der), text("PUBLIC KEY", spki)}
}

// prove signs a challenge as a page of an origin does.
func (k browserKey) prove(t *testing.T, origin, challenge string) *azure.KeyProof {
	t.Helper()
	p := &azure.KeyProof{Certificate: k.certificate, EncryptionKey: k.public, Origin: origin, Challenge: challenge}
	sum := sha512.Sum384([]byte(p.Text()))
	r, s, err := ecdsa.Sign(rand.Reader, k.private, sum[:])
	if err != nil {
		t.Fatal(err)
	}
	p.Signature = append(r.FillBytes(make([]byte, 48)), s.FillBytes(make([]byte, 48))...)
	return p
}

func (s *service) challenge() string {
	s.Helper()
	var out struct{ Challenge string }
	if err := json.Unmarshal([]byte(s.want(http.StatusOK, "GET", "/portal/v1/challenge", "")), &out); err != nil {
		s.Fatal(err)
	}
	return out.Challenge
}

func body(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

const invitationsPath = "/portal/v1/arm/subscriptions/s/resourceGroups/g/providers/Microsoft.ConfidentialLedger/managedCCFs/Net-1/invitations"

// invite returns the secret of a new invitation and its ID.
func (s *service) invite(cookie, in string) (secret, id string) {
	s.Helper()
	text := s.want(http.StatusCreated, "POST", invitationsPath+"?api-version="+azure.OwnVersion, in, "Cookie", cookie, "Origin", s.url, "Content-Type", "application/json")
	var out struct{ ID, Link string }
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		s.Fatal(err)
	}
	address, secret, ok := strings.Cut(out.Link, "#")
	if !ok || address != "https://synod.example/portal/invite" || len(secret) < 26 {
		s.Errorf("link %q", out.Link)
	}
	return secret, out.ID
}

// TestInvitedKeySeesOneNetwork: an organisation without any account accepts a link, once, and then signs in with
// its key. It sees this one network.
func TestInvitedKeySeesOneNetwork(t *testing.T) {
	s := newService(t, nil)
	owner := s.signIn()
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	secret, id := s.invite(owner, `{"name":"Contoso"}`)

	text := s.want(http.StatusOK, "POST", "/portal/v1/invitation", `{"secret":"`+secret+`"}`, post...)
	if !strings.Contains(text, `"network":"Net-1","name":"Contoso","role":"member","recovery":true,"invitedBy":"token"`) {
		t.Errorf("got %v, want the network, name, role and inviter of the invitation", text)
	}
	key := newBrowserKey(t)
	in := map[string]any{"invitation": secret, "member": key.prove(t, s.url, s.challenge())}
	resp, text := s.ask("POST", "/portal/v1/session", body(t, in), post...)
	if resp.StatusCode != http.StatusOK || !strings.Contains(text, `"name":"Contoso"`) {
		t.Fatalf("got %v, %v, want %d and %#q in it", resp.StatusCode, text, http.StatusOK, `"name":"Contoso"`)
	}
	cookie := cookieOf(resp)
	s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1", "", "Cookie", cookie)
	s.want(http.StatusForbidden, "GET", "/portal/v1/activity", "", "Cookie", cookie)
	s.want(http.StatusForbidden, "POST", invitationsPath+"?api-version="+azure.OwnVersion, `{"name":"x"}`, "Cookie", cookie, "Origin", s.url, "Content-Type", "application/json")
	if list := s.want(http.StatusOK, "GET", invitationsPath+"?api-version="+azure.OwnVersion, "", "Cookie", cookie); strings.Contains(list, secret) || !strings.Contains(list, `"state":"Accepted"`) {
		t.Errorf("got %+v, want no %q in it and %#q in it", list, secret, `"state":"Accepted"`)
	}

	// The link is spent, also for the same key.
	for _, k := range []browserKey{key, newBrowserKey(t)} {
		in["member"] = k.prove(t, s.url, s.challenge())
		if text := s.want(http.StatusGone, "POST", "/portal/v1/session", body(t, in), post...); !strings.Contains(text, "InvitationAccepted") {
			t.Errorf("got %v, want %q in it", text, "InvitationAccepted")
		}
	}
	s.want(http.StatusGone, "POST", "/portal/v1/invitation", `{"secret":"`+secret+`"}`, post...)

	// The key signs in again, and no other one does.
	delete(in, "invitation")
	in["member"] = key.prove(t, s.url, s.challenge())
	if text := s.want(http.StatusOK, "POST", "/portal/v1/session", body(t, in), post...); !strings.Contains(text, `"name":"Contoso"`) {
		t.Errorf("got %v, want %#q in it", text, `"name":"Contoso"`)
	}
	s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", body(t, in), post...) // the same signature again
	in["member"] = newBrowserKey(t).prove(t, s.url, s.challenge())
	s.want(http.StatusForbidden, "POST", "/portal/v1/session", body(t, in), post...)

	// Who withdraws the invitation ends the session too.
	s.want(http.StatusNoContent, "DELETE", invitationsPath+"/"+id+"?api-version="+azure.OwnVersion, "", "Cookie", owner, "Origin", s.url)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/networks/net-1", "", "Cookie", cookie)
	in["member"] = key.prove(t, s.url, s.challenge())
	s.want(http.StatusForbidden, "POST", "/portal/v1/session", body(t, in), post...)
}

// TestInvalidKeyProofsAreRefused gives signatures that prove nothing.
func TestInvalidKeyProofsAreRefused(t *testing.T) {
	s := newService(t, nil)
	key, other := newBrowserKey(t), newBrowserKey(t)
	for name, test := range map[string]struct {
		proof  func() *azure.KeyProof
		status int
	}{
		"of another site": {func() *azure.KeyProof { return key.prove(t, "https://elsewhere.example", s.challenge()) }, 403},
		"of another key": {func() *azure.KeyProof {
			p := key.prove(t, s.url, s.challenge())
			p.Certificate = other.certificate
			return p
		}, 401},
		"another share's key": {func() *azure.KeyProof {
			p := key.prove(t, s.url, s.challenge())
			p.EncryptionKey = other.public
			return p
		}, 401},
		"an invented challenge": {func() *azure.KeyProof { return key.prove(t, s.url, "AAAA") }, 401},
		"an old challenge": {func() *azure.KeyProof {
			old := s.challenge()
			s.moved.Add(int64(6 * time.Minute))
			return key.prove(t, s.url, old)
		}, 401},
		"no certificate": {func() *azure.KeyProof { return &azure.KeyProof{Origin: s.url, Certificate: "x"} }, 400},
		"a private key": {func() *azure.KeyProof {
			return &azure.KeyProof{Origin: s.url, Certificate: "-----BEGIN PRIVATE KEY-----"}
		}, 400},
		"no signature":   {func() *azure.KeyProof { p := key.prove(t, s.url, s.challenge()); p.Signature = nil; return p }, 401},
		"without a role": {func() *azure.KeyProof { return key.prove(t, s.url, s.challenge()) }, 403},
	} {
		text := s.want(test.status, "POST", "/portal/v1/session", body(t, map[string]any{"member": test.proof()}), "Origin", s.url, "Content-Type", "application/json")
		if strings.Contains(name, "without a role") && !strings.Contains(text, "KeyWithoutRole") {
			t.Errorf("%s: got %s, want KeyWithoutRole", name, text)
		}
	}
}

// TestWrongCredentialsAreRateLimited limits the wrong credentials of one address.
func TestWrongCredentialsAreRateLimited(t *testing.T) {
	s := newService(t, nil)
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	last := 0
	for range 40 {
		resp, _ := s.ask("POST", "/portal/v1/invitation", `{"secret":"guess"}`, post...)
		last = resp.StatusCode
	}
	if last != http.StatusTooManyRequests {
		t.Errorf("the last response is %d", last)
	}
	s.want(http.StatusTooManyRequests, "POST", "/portal/v1/session", `{"token":"guess"}`, post...)
}

func TestInvitationDescribesTheNetwork(t *testing.T) {
	const hardware, members = `{"format":"AMD_SEV_SNP_v1"}`, `,"members":["ab","alice"]`
	for quotes, want := range map[string]string{
		hardware: members + `,"nodes":"confidential"`,
		hardware + `,{"format":"Insecure_Virtual"}`: members + `,"nodes":"virtual"`,
		`{"format":"Other"}`:                        members + `,"nodes":"virtual"`,
		"":                                          members,
		"not JSON":                                  "",
	} {
		s := newService(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = w.Write([]byte(`{"value":[{"memberData":{"identifier":"alice"}},{"memberId":"ab"}],"quotes":[` + quotes + `]}`))
		})
		secret, _ := s.invite(s.signIn(), `{"name":"Contoso","purpose":"Pools risk"}`)
		got := s.want(http.StatusOK, "POST", "/portal/v1/invitation", `{"secret":"`+secret+`"}`, "Origin", s.url, "Content-Type", "application/json")
		if want = `"purpose":"Pools risk"` + want + "}"; !strings.Contains(got, want) {
			t.Errorf("quotes %s: got %s, want %s in it", quotes, got, want)
		}
	}
}

func TestLongPurposeIsRefused(t *testing.T) {
	s := newService(t, nil)
	s.want(http.StatusBadRequest, "POST", invitationsPath+"?api-version="+azure.OwnVersion, `{"name":"x","purpose":"`+strings.Repeat("x", 2001)+`"}`,
		"Cookie", s.signIn(), "Origin", s.url, "Content-Type", "application/json")
}

// TestFounderKeyIsOnlyAMember: the founder keeps the session, and the key gets none of its rights.
func TestFounderKeyIsOnlyAMember(t *testing.T) {
	const accept = "/portal/v1/invitation/accept"
	s := newService(t, nil)
	owner, key := s.signIn(), newBrowserKey(t)
	as := func(cookie string) []string {
		return []string{"Cookie", cookie, "Origin", s.url, "Content-Type", "application/json"}
	}
	signed := func(k browserKey, secret string) string {
		return body(t, map[string]any{"invitation": secret, "member": k.prove(t, s.url, s.challenge())})
	}
	secret, _ := s.invite(owner, `{"name":"alice"}`)
	forged := key
	forged.private = newBrowserKey(t).private
	s.want(http.StatusUnauthorized, "POST", accept, signed(forged, secret), as(owner)...)
	s.want(http.StatusBadRequest, "POST", accept, signed(key, ""), as(owner)...)
	if resp, text := s.ask("POST", accept, signed(key, secret), as(owner)...); resp.StatusCode != http.StatusNoContent || len(resp.Cookies()) > 0 {
		t.Fatalf("got %d, %s, %d cookies, want 204 and no cookie", resp.StatusCode, text, len(resp.Cookies()))
	}
	resp, text := s.ask("POST", "/portal/v1/session", signed(key, ""), as("")...)
	if !strings.Contains(text, `"name":"alice"`) {
		t.Fatalf("got %s, want a session of alice", text)
	}
	var view struct{ Refused map[string]string }
	if err := json.Unmarshal([]byte(s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1", "", "Cookie", cookieOf(resp))), &view); err != nil {
		t.Fatal(err)
	}
	if len(view.Refused) != 4 || view.Refused["govern"] != "" {
		t.Errorf("got refusals %v, want all but govern", view.Refused)
	}
}

// The service is not open, so the server does not know its members.
func TestOperatorAsksWhoHasAccessOnlyForMembers(t *testing.T) {
	s := newService(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("as anybody")) })
	owner := s.signIn()
	for _, test := range []struct {
		role, path, want string
		isAdmitted       bool
	}{
		{"member", "founding?rows=access", "as the operator", true},
		{"member", "founding?rows=access", "as anybody", false},
		{"member", "ledger_chunks?rows=access", "as anybody", true},
		{"reader", "founding?rows=access", "as anybody", true},
	} {
		key := newBrowserKey(t)
		if test.isAdmitted {
			block, _ := pem.Decode([]byte(key.certificate))
			s.members = map[string]bool{string(identity.MemberIDOf(block.Bytes)): true}
		}
		secret, _ := s.invite(owner, `{"name":"Contoso","role":"`+test.role+`"}`)
		in := map[string]any{"invitation": secret, "member": key.prove(t, s.url, s.challenge())}
		resp, _ := s.ask("POST", "/portal/v1/session", body(t, in), "Origin", s.url, "Content-Type", "application/json")
		got := s.want(http.StatusOK, "GET", "/portal/v1/networks/net-1/node/primary/node/"+test.path, "", "Cookie", cookieOf(resp))
		if !strings.Contains(got, test.want) {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestInviteeChoosesItsName(t *testing.T) {
	s := newService(t, nil)
	owner := s.signIn()
	secret, _ := s.invite(owner, `{"name":"Contoso"}`)
	key := newBrowserKey(t)
	accept := func(status int, name string) {
		in := map[string]any{"invitation": secret, "name": name, "member": key.prove(t, s.url, s.challenge())}
		s.want(status, "POST", "/portal/v1/session", body(t, in), "Origin", s.url, "Content-Type", "application/json")
	}
	accept(http.StatusBadRequest, strings.Repeat("a", 101))
	accept(http.StatusOK, " Contoso Bank ")
	for path, want := range map[string]string{
		invitationsPath: `"name":"Contoso Bank"`,
		"/portal/v1/arm/providers/Microsoft.ConfidentialLedger/roleAssignments": `"name":"Contoso, who goes by Contoso Bank"`,
	} {
		got := s.want(http.StatusOK, "GET", path+"?api-version="+azure.OwnVersion, "", "Cookie", owner)
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %#q in it", got, want)
		}
	}
}
