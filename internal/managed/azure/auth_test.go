package azure

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/managed/model"
	"synod/internal/managed/server/credentials"
)

// provider is an OpenID Connect provider with one key.
type provider struct {
	*httptest.Server
	key   *rsa.PrivateKey
	asked atomic.Int64 // for its keys
}

func newProvider(t *testing.T) *provider {
	t.Helper()
	key, _, err := preparedkeys.Of(t).Next()
	if err != nil {
		t.Fatal(err)
	}
	p := &provider{key: key}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q,"authorization_endpoint":%q,"id_token_signing_alg_values_supported":["RS256"]}`, p.URL, p.URL+"/keys", p.URL+"/auth")
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		p.asked.Add(1)
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","alg":"RS256","use":"sig","kid":"k","n":%q,"e":%q}]}`,
			base64.RawURLEncoding.EncodeToString(key.N.Bytes()), base64.RawURLEncoding.EncodeToString(big.NewInt(int64(key.E)).Bytes()))
	})
	p.Server = httptest.NewServer(mux)
	t.Cleanup(p.Close)
	return p
}

func (p *provider) token(t *testing.T, claims map[string]any) string {
	t.Helper()
	part := func(v any) string { return base64.RawURLEncoding.EncodeToString([]byte(jsonText(v))) }
	signed := part(map[string]string{"alg": "RS256", "kid": "k"}) + "." + part(claims)
	sum := sha256.Sum256([]byte(signed))
	sig, err := rsa.SignPKCS1v15(rand.Reader, p.key, crypto.SHA256, sum[:])
	if err != nil {
		t.Fatal(err)
	}
	return signed + "." + base64.RawURLEncoding.EncodeToString(sig)
}

func TestOnlyValidTokensAuthenticate(t *testing.T) {
	p := newProvider(t)
	otherIssuer := newProvider(t)
	s := newService(t, func(c *Config) {
		auth, err := NewAuth(AuthConfig{Token: testToken, Issuer: p.URL, Audience: "synod", Now: c.Now, Client: p.Client()})
		if err != nil {
			t.Fatal(err)
		}
		c.Auth = auth
	})
	claims := func(change map[string]any) map[string]any {
		all := map[string]any{"iss": p.URL, "sub": "ann-1", "aud": "synod", "exp": s.clock.now().Add(time.Hour).Unix(), "iat": s.clock.now().Unix()}
		maps.Copy(all, change)
		return all
	}
	good := p.token(t, claims(nil))
	for name, test := range map[string]struct {
		header string
		status int
		code   string
	}{
		"static token":         {"Bearer " + testToken, 200, ""},
		"any case":             {"bearer " + testToken, 200, ""},
		"none":                 {"", 401, CodeAuthenticationFailed},
		"basic":                {"Basic dG9rZW46eA==", 401, CodeAuthenticationFailed},
		"empty":                {"Bearer ", 401, CodeInvalidToken},
		"wrong":                {"Bearer " + testToken + "x", 401, CodeInvalidToken},
		"a prefix":             {"Bearer " + testToken[:8], 401, CodeInvalidToken},
		"huge":                 {"Bearer " + strings.Repeat("a.", 100_000), 401, CodeInvalidToken},
		"not signed":           {"Bearer " + good[:strings.LastIndex(good, ".")+1], 401, CodeInvalidToken},
		"of no algorithm":      {"Bearer eyJhbGciOiJub25lIn0" + good[strings.Index(good, "."):], 401, CodeInvalidToken},
		"expired":              {"Bearer " + p.token(t, claims(map[string]any{"exp": s.clock.now().Add(-time.Minute).Unix()})), 401, CodeInvalidToken},
		"for another audience": {"Bearer " + p.token(t, claims(map[string]any{"aud": "other"})), 401, CodeInvalidToken},
		"of another issuer":    {"Bearer " + p.token(t, claims(map[string]any{"iss": "https://other.example"})), 401, CodeInvalidToken},
		"of another key":       {"Bearer " + otherIssuer.token(t, claims(nil)), 401, CodeInvalidToken},
		"for nobody":           {"Bearer " + p.token(t, claims(map[string]any{"sub": ""})), 401, CodeInvalidToken},
		"without a role":       {"Bearer " + good, 403, CodeAuthorizationFailed},
	} {
		t.Run(name, func(t *testing.T) {
			a := s.want(t, test.status, "GET", "/subscriptions"+azure, "", "Authorization", test.header)
			if test.code == "" {
				return
			}
			if a.code(t) != test.code {
				t.Errorf("got %v, want code %v", a.body, test.code)
			}
			want := fmt.Sprintf(`Bearer authorization_uri=%q, resource="synod", error="invalid_token"`, p.URL)
			if got := a.header.Get("WWW-Authenticate"); test.status == 401 && got != want {
				t.Errorf("WWW-Authenticate: %s", got)
			}
			if len(test.header) > 20 && strings.Contains(a.body, strings.TrimPrefix(test.header, "Bearer ")) {
				t.Error("the response repeats the token")
			}
		})
	}
	// None of these that do not verify was a question of its own to the issuer.
	if n := p.asked.Load(); n != 1 {
		t.Errorf("the issuer was asked for its keys %d times", n)
	}
	s.clock.move(2 * keysInterval)
	s.want(t, 401, "GET", "/subscriptions"+azure, "", "Authorization", "Bearer "+otherIssuer.token(t, claims(nil)))
	if n := p.asked.Load(); n != 2 {
		t.Errorf("the issuer was asked for its keys %d times: a new key would not be seen", n)
	}
	t.Run("a role by each of its names", func(t *testing.T) {
		token := "Bearer " + p.token(t, claims(map[string]any{"email": "ann@contoso.example", "email_verified": true, "groups": []string{"ops"}}))
		for _, principal := range []string{"oidc:" + p.URL + "#ann-1", "email:ann@contoso.example", "group:ops"} {
			a := model.RoleAssignment{Principal: principal, Role: "reader", Scope: "/"}
			if err := s.Store.AddRole(t.Context(), a); err != nil {
				t.Fatal(err)
			}
			s.want(t, 200, "GET", "/subscriptions"+azure, "", "Authorization", token)
			if err := s.Store.RemoveRole(t.Context(), a); err != nil {
				t.Fatal(err)
			}
		}
		unverified := "Bearer " + p.token(t, claims(map[string]any{"email": "ann@contoso.example"}))
		if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "email:ann@contoso.example", Role: "owner", Scope: "/"}); err != nil {
			t.Fatal(err)
		}
		s.want(t, 403, "GET", "/subscriptions"+azure, "", "Authorization", unverified)
	})
}

// TestAnIssuerThatIsDown: its tokens are not refused, they cannot be judged.
func TestAnIssuerThatIsDown(t *testing.T) {
	p := newProvider(t)
	s := newService(t, func(c *Config) {
		auth, err := NewAuth(AuthConfig{Issuer: p.URL + "/no", Audience: "synod", Now: c.Now, Client: p.Client()})
		if err != nil {
			t.Fatal(err)
		}
		c.Auth = auth
	})
	if a := s.want(t, 503, "GET", sub+azure, "", "Authorization", "Bearer a.b.c"); a.code(t) != CodeAuthenticationOffline {
		t.Errorf("got %v, want code %v", a.body, CodeAuthenticationOffline)
	}
	if _, err := NewAuth(AuthConfig{Issuer: p.URL}); err == nil {
		t.Error("an issuer without an audience is taken")
	}
}

// shown is a connection on which a client certificate with that name was verified.
func shown(name string) *tls.ConnectionState {
	return &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: name}}}}}
}

// TestRolesGrantRightsOnlyInTheirScope tries each role on each kind of request, on the scope and beside it.
func TestRolesGrantRightsOnlyInTheirScope(t *testing.T) {
	s := newService(t)
	s.makeGroup(t)
	s.want(t, 201, "PUT", base+"/mine"+azure, createBody())
	s.want(t, 201, "PUT", base+"/theirs"+azure, createBody())
	s.finish(t)
	const mine = base + "/mine"
	requests := []struct {
		right  model.Right
		method string
		path   string
		body   string
	}{
		{model.Read, "GET", mine + azure, ""},
		{model.Operate, "PATCH", mine + azure, `{"tags":{}}`},
		{model.Operate, "POST", mine + "/backup" + azure, `{"uri":"store:default"}`},
		{model.Write, "PUT", mine + azure, createBody()},
		{model.Delete, "DELETE", mine + azure, ""},
	}
	as := func(role, scope string) *service {
		name := "cert:" + role
		if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: name, Role: role, Scope: scope}); err != nil {
			t.Fatal(err)
		}
		return s
	}
	do := func(role, method, path, body string) response {
		r := httptest.NewRequestWithContext(t.Context(), method, "https://synod.example:8400"+path, strings.NewReader(body))
		r.TLS = shown(role)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		return response{w.Code, w.Header(), w.Body.String()}
	}
	for _, role := range []string{"reader", "member", "operator", "owner"} {
		as(role, mine)
		for _, r := range requests {
			may := false
			for _, right := range model.Roles[role] {
				may = may || right == r.right
			}
			a := do(role, r.method, r.path, r.body)
			if (a.status != 403) != may {
				t.Errorf("%s, %s %s: got %d %s, want 403 exactly if the role lacks the right", role, r.method, r.path, a.status, a.body)
			}
			s.finish(t)
			if !may {
				least := map[model.Right]string{model.Read: "reader", model.Govern: "member", model.Operate: "operator", model.Write: "operator", model.Delete: "owner", model.Grant: "owner"}[r.right]
				for _, word := range []string{"cert:" + role, "by a client certificate", role + " on " + mine, "needs the role", "synod server roles add cert:" + role + " " + least} {
					if !strings.Contains(a.body, word) {
						t.Errorf("%q is not in %s", word, a.body)
					}
				}
			}
			if a := do(role, r.method, strings.Replace(r.path, "mine", "theirs", 1), r.body); a.status != 403 {
				t.Errorf("%s goes beyond its scope: %d", role, a.status)
			}
		}
		a := do(role, "GET", base+azure, "")
		if role != "owner" && (a.status != 200 || !strings.Contains(a.body, `"name":"mine"`) || strings.Contains(a.body, `"name":"theirs"`)) {
			t.Errorf("%s sees %s", role, a.body)
		}
	}
	if a := do("nobody", "GET", base+azure, ""); a.status != 403 || !strings.Contains(a.body, "no role anywhere") {
		t.Errorf("got %v, want status 403 and %q in it", a.body, "no role anywhere")
	}
	entries, err := s.Store.Audit(t.Context(), model.AuditFilter{})
	if err != nil || len(entries) == 0 || entries[0].Principal != "cert:nobody" || entries[0].Result != "403 AuthorizationFailed" {
		t.Errorf("got %+v, %v, want an entry with the refusal of cert:nobody", entries[0], err)
	}
}

// Who only reads has the server look into its own stores, and nowhere else.
func TestWhoMayNameAStore(t *testing.T) {
	asked := ""
	s := newService(t, func(c *Config) {
		c.ListBackups = func(_ context.Context, address string) ([]model.BackupRecord, error) {
			asked = address
			return nil, nil
		}
	})
	list := func(role, address string) response {
		if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:" + role, Role: role, Scope: sub + "/resourceGroups/rg"}); err != nil {
			t.Fatal(err)
		}
		asked = ""
		path := sub + "/providers/Microsoft.ConfidentialLedger/backups?api-version=" + OwnVersion + "&uri=" + url.QueryEscape(address)
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://synod.example:8400"+path, http.NoBody)
		r.TLS = shown(role)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		return response{w.Code, w.Header(), w.Body.String()}
	}
	const elsewhere = "s3://key:secret@bucket/?endpoint=10.0.0.1:9000"
	for _, role := range []string{"reader", "member"} {
		if a := list(role, elsewhere); a.code(t) != CodeAuthorizationFailed || asked != "" || strings.Contains(a.body, "secret") {
			t.Errorf("%s: got %d %s, want a refusal without the secret, and no call of the store", role, a.status, a.body)
		}
		if a := list(role, "store:default"); a.status != 200 || asked != "store:default" {
			t.Errorf("%s: got %d %s, want 200 from store:default", role, a.status, a.body)
		}
	}
	if a := list("operator", elsewhere); a.status != 200 || asked != elsewhere {
		t.Errorf("operator: %d %s", a.status, a.body)
	}
}

// TestServesTLSWithRenewalAndClientCertificates serves over the server's own authority: a certificate that is renewed
// at two thirds of its life, and client certificates.
func TestServesTLSWithRenewalAndClientCertificates(t *testing.T) {
	s := newService(t)
	dir := t.TempDir()
	authority, err := credentials.OpenAuthority(dir, s.clock.now)
	if err != nil {
		t.Fatal(err)
	}
	again, err := credentials.OpenAuthority(dir, s.clock.now)
	if err != nil || again.Digest() != authority.Digest() {
		t.Fatal("another authority at the second start", err)
	}
	if info, err := os.Stat(filepath.Join(dir, "ca.key")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v, want the mode 0600", info.Mode(), err)
	}
	client, err := again.Issue([]string{"robot"}) // any authority does; this one is at hand
	if err != nil {
		t.Fatal(err)
	}
	config, err := credentials.ServerTLS{Authority: authority, Hosts: credentials.LocalHosts(), ClientCA: []byte(identity.CertPEM(authority.Certificate().Raw)), Now: s.clock.now}.Config()
	if err != nil {
		t.Fatal(err)
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: s, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelInfo)} //nolint:gosec // the test's own server
	go server.Serve(listener)                                                                            //nolint:errcheck // ends with Close
	defer server.Close()
	pool := x509.NewCertPool()
	pool.AddCert(authority.Certificate())
	get := func(certs ...tls.Certificate) (*http.Response, string) {
		t.Helper()
		transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{RootCAs: pool, Certificates: certs, Time: s.clock.now}}
		defer transport.CloseIdleConnections()
		req, err := http.NewRequestWithContext(t.Context(), "GET", "https://"+listener.Addr().String()+"/subscriptions"+azure, nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := (&http.Client{Transport: transport}).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp, string(body)
	}
	first, _ := get()
	if first.StatusCode != 401 || first.ProtoMajor != 2 || !strings.Contains(first.Header.Get("WWW-Authenticate"), "Bearer authorization_uri=") {
		t.Errorf("got %d %v, want 401 over HTTP/2 with a Bearer challenge", first.StatusCode, first.Header)
	}
	serial := first.TLS.PeerCertificates[0].SerialNumber
	s.clock.move(credentials.CertificateLife * 61 / 100)
	if second, _ := get(); second.TLS.PeerCertificates[0].SerialNumber.Cmp(serial) != 0 {
		t.Error("renewed too early")
	}
	s.clock.move(credentials.CertificateLife * 7 / 100)
	if third, _ := get(); third.TLS.PeerCertificates[0].SerialNumber.Cmp(serial) == 0 {
		t.Error("not renewed at two thirds of its life")
	}

	leaf := client.Leaf
	leaf.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	leaf.NotAfter = s.clock.now().Add(time.Hour)
	text, err := os.ReadFile(filepath.Join(dir, "ca.key"))
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, authority.Certificate(), leaf.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	robot := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: client.PrivateKey}
	if resp, body := get(robot); resp.StatusCode != 403 || !strings.Contains(body, "cert:robot") {
		t.Errorf("got %v, %v, want 403 and %q in it", resp.StatusCode, body, "cert:robot")
	}
	if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "cert:robot", Role: "reader", Scope: "/"}); err != nil {
		t.Fatal(err)
	}
	if resp, body := get(robot); resp.StatusCode != 200 {
		t.Errorf("got %v, %v, want 200", resp.StatusCode, body)
	}
}

func TestTheEndOfAClientCertificateIsAnnounced(t *testing.T) {
	s := newService(t)
	for days, want := range map[int]bool{31: false, 29: true} {
		req := httptest.NewRequestWithContext(t.Context(), "GET", "https://synod.example:8400"+base+azure, nil)
		req.TLS = shown("ann")
		req.TLS.VerifiedChains[0][0].NotAfter = s.clock.now().AddDate(0, 0, days)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, req)
		got := w.Header().Get("x-synod-warning")
		if strings.Contains(got, "your client certificate expires on") != want {
			t.Errorf("%d days ahead: got the warning %q, want one: %t", days, got, want)
		}
	}
}
