package portal_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit/preparedkeys"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/portal"
)

// issuer is an OpenID Connect provider on the loopback interface, at which ann signs in.
type issuer struct {
	*httptest.Server
	key   *rsa.PrivateKey
	asked url.Values // of the last visit to its page
	nonce string     // in tokens, if not the requested one
}

func newIssuer(t *testing.T) *issuer {
	t.Helper()
	key, _, err := preparedkeys.Of(t).Next()
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{key: key}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q,"authorization_endpoint":%q,"token_endpoint":%q,"id_token_signing_alg_values_supported":["RS256"]}`, i.URL, i.URL+"/keys", i.URL+"/authorize?tenant=1", i.URL+"/token")
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","alg":"RS256","use":"sig","kid":"k","n":%q,"e":%q}]}`,
			base64.RawURLEncoding.EncodeToString(key.N.Bytes()), base64.RawURLEncoding.EncodeToString(big.NewInt(int64(key.E)).Bytes()))
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		secret, _ = url.QueryUnescape(secret)
		sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		if id != "portal" || secret != "client secret" {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		if r.PostFormValue("code") != "code-1" || r.PostFormValue("redirect_uri") != i.asked.Get("redirect_uri") ||
			base64.RawURLEncoding.EncodeToString(sum[:]) != i.asked.Get("code_challenge") {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
			return
		}
		nonce := i.nonce
		if nonce == "" {
			nonce = i.asked.Get("nonce")
		}
		part := func(v any) string { b, _ := json.Marshal(v); return base64.RawURLEncoding.EncodeToString(b) }
		signed := part(map[string]string{"alg": "RS256", "kid": "k"}) + "." + part(map[string]any{
			"iss": i.URL, "sub": "ann-1", "aud": "portal", "exp": time.Now().Add(time.Minute).Unix(), "iat": time.Now().Unix(), "nonce": nonce,
			"name": "Ann Smith", "groups": []string{"ops"},
		})
		digest := sha256.Sum256([]byte(signed))
		sig, err := rsa.SignPKCS1v15(rand.Reader, key, crypto.SHA256, digest[:])
		if err != nil {
			t.Error(err)
		}
		fmt.Fprintf(w, `{"id_token":%q,"access_token":"opaque"}`, signed+"."+base64.RawURLEncoding.EncodeToString(sig))
	})
	i.Server = httptest.NewServer(mux)
	t.Cleanup(i.Close)
	return i
}

// withIssuer is newService for which browsers can sign in at an issuer.
func withIssuer(t *testing.T, i *issuer, secret string) *service {
	t.Helper()
	s := newService(t, nil)
	auth, err := azure.NewAuth(azure.AuthConfig{Token: token, Issuer: i.URL, Audience: "api", SignIn: azure.SignIn{ClientID: "portal", Secret: secret, Name: "Example"}, Now: time.Now, Client: i.Client()})
	if err != nil {
		t.Fatal(err)
	}
	if s.config.ARM, err = azure.NewServer(t.Context(), azure.Config{Store: s.store, Auth: auth, Now: time.Now, Log: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	s.config.URL = "https://synod.example/portal/"
	if s.portal, err = portal.New(s.config); err != nil {
		t.Fatal(err)
	}
	front := httptest.NewTLSServer(s.portal)
	t.Cleanup(front.Close)
	s.url, s.client = front.URL, front.Client()
	return s
}

// visit begins to sign in, and returns what a page brings back from the issuer.
func (s *service) visit(i *issuer) map[string]string {
	s.Helper()
	text := s.want(http.StatusOK, "POST", "/portal/v1/attempts", "{}", "Origin", s.url, "Content-Type", "application/json")
	var out struct{ Address, Attempt string }
	if err := json.Unmarshal([]byte(text), &out); err != nil {
		s.Fatal(err)
	}
	to, err := url.Parse(out.Address)
	if err != nil {
		s.Fatal(err)
	}
	i.asked = to.Query()
	if !strings.HasPrefix(out.Address, i.URL+"/authorize?") || i.asked.Get("tenant") != "1" || i.asked.Get("code_challenge_method") != "S256" ||
		i.asked.Get("redirect_uri") != "https://synod.example/portal/sign-in" || strings.Contains(text, "client secret") {
		s.Errorf("address: %s", out.Address)
	}
	return map[string]string{"code": "code-1", "state": i.asked.Get("state"), "attempt": out.Attempt}
}

// TestSignInAtIssuer signs in by the authorization code flow with PKCE.
func TestSignInAtIssuer(t *testing.T) {
	i := newIssuer(t)
	s := withIssuer(t, i, "client secret")
	if text := s.want(http.StatusOK, "GET", "/portal/v1/ways", ""); !strings.Contains(text, `"issuer":"Example","portal":"https://synod.example/portal/"`) {
		t.Errorf("got %v, want the issuer and the portal's address", text)
	}
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	signIn := func(status int, back map[string]string) (string, string) {
		t.Helper()
		resp, text := s.ask("POST", "/portal/v1/session", body(t, map[string]any{"returned": back}), post...)
		if resp.StatusCode != status {
			t.Fatalf("%d instead of %d: %s", resp.StatusCode, status, text)
		}
		if status != http.StatusOK {
			return "", text
		}
		return cookieOf(resp), text
	}
	cookie, text := signIn(http.StatusOK, s.visit(i))
	if !strings.Contains(text, `"name":"Ann Smith","via":"Example"`) || !strings.Contains(text, "#ann-1") {
		t.Errorf("got %v, want %#q in it and %q in it", text, `"name":"Ann Smith","via":"Example"`, "#ann-1")
	}
	// Without a role the response is the refusal, not an empty list.
	if text := s.want(http.StatusForbidden, "GET", "/portal/v1/summary", "", "Cookie", cookie); !strings.Contains(text, "Ask an owner") {
		t.Errorf("got %v, want %q in it", text, "Ask an owner")
	}
	if err := s.store.AddRole(t.Context(), model.RoleAssignment{Principal: "group:ops", Role: "reader", Scope: "/"}); err != nil {
		t.Fatal(err)
	}
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", cookie) // by the group in the token
	s.want(http.StatusOK, "GET", "/portal/v1/arm/subscriptions?api-version=2020-01-01", "", "Cookie", cookie)

	for name, change := range map[string]func(back map[string]string){
		"another state":      func(b map[string]string) { b["state"] = "x" },
		"no attempt":         func(b map[string]string) { b["attempt"] = "" },
		"another's attempt":  func(b map[string]string) { b["attempt"] = s.visit(i)["attempt"] },
		"another code":       func(b map[string]string) { b["code"] = "code-2" },
		"another's verifier": func(map[string]string) { i.asked.Set("code_challenge", "x") },
		"another nonce":      func(map[string]string) { i.nonce = "x" },
		"too late":           func(map[string]string) { s.moved.Add(int64(16 * time.Minute)) },
	} {
		t.Run(name, func(t *testing.T) {
			back := s.visit(i)
			change(back)
			signIn(http.StatusUnauthorized, back)
			i.nonce = ""
		})
	}
	if _, text := func() (string, string) {
		s = withIssuer(t, i, "wrong")
		post[1] = s.url
		return signIn(http.StatusServiceUnavailable, s.visit(i))
	}(); !strings.Contains(text, "oidc.clientSecretFile") {
		t.Errorf("got %v, want the advice to check oidc.clientSecretFile", text)
	}
}

// TestOnlyOwnersEndTheSessionsOfOthers: everybody ends their own sessions, and an owner those of
// others.
func TestOnlyOwnersEndTheSessionsOfOthers(t *testing.T) {
	s := newService(t, nil)
	owner, other := s.signIn(), s.signIn()
	secret, _ := s.invite(owner, `{"name":"Contoso"}`)
	key := newBrowserKey(t)
	post := []string{"Origin", s.url, "Content-Type", "application/json"}
	resp, text := s.ask("POST", "/portal/v1/session", body(t, map[string]any{"invitation": secret, "member": key.prove(t, s.url, s.challenge())}), post...)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("got %d %s, want 200", resp.StatusCode, text)
	}
	member := cookieOf(resp)
	type list struct {
		Sessions []struct {
			ID, Principal string
			Current       bool
		}
	}
	read := func(cookie string) (l list) {
		t.Helper()
		if err := json.Unmarshal([]byte(s.want(http.StatusOK, "GET", "/portal/v1/sessions", "", "Cookie", cookie)), &l); err != nil {
			t.Fatal(err)
		}
		return l
	}
	all, own := read(owner), read(member)
	if len(all.Sessions) != 3 || len(own.Sessions) != 1 || !own.Sessions[0].Current {
		t.Fatalf("got %+v %+v, want three sessions in all, and one own that is current", all, own)
	}
	for _, one := range all.Sessions {
		if one.Principal == "token" && !one.Current {
			s.want(http.StatusForbidden, "DELETE", "/portal/v1/sessions/"+one.ID, "", "Cookie", member, "Origin", s.url)
			s.want(http.StatusNoContent, "DELETE", "/portal/v1/sessions/"+one.ID, "", "Cookie", owner, "Origin", s.url)
			s.want(http.StatusNotFound, "DELETE", "/portal/v1/sessions/"+one.ID, "", "Cookie", owner, "Origin", s.url)
		}
	}
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", other)
	s.want(http.StatusNoContent, "DELETE", "/portal/v1/sessions/"+own.Sessions[0].ID, "", "Cookie", member, "Origin", s.url)
	s.want(http.StatusUnauthorized, "GET", "/portal/v1/summary", "", "Cookie", member)
	s.want(http.StatusOK, "GET", "/portal/v1/summary", "", "Cookie", owner)
}

// TestSignInByCertificate needs a certificate that TLS has verified.
func TestSignInByCertificate(t *testing.T) {
	s := newService(t, nil)
	text := s.want(http.StatusUnauthorized, "POST", "/portal/v1/session", `{"certificate":true}`, "Origin", s.url, "Content-Type", "application/json")
	if !strings.Contains(text, "no client certificate") {
		t.Errorf("got %v, want %q in it", text, "no client certificate")
	}
	if text := s.want(http.StatusOK, "GET", "/portal/v1/ways", ""); text != "{}\n" {
		t.Errorf("got %v, want %q", text, "{}\n")
	}

	key := newBrowserKey(t)
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM([]byte(key.certificate))
	front := httptest.NewUnstartedServer(s.portal)
	front.TLS = &tls.Config{ClientCAs: authorities, ClientAuth: tls.VerifyClientCertIfGiven}
	front.StartTLS()
	t.Cleanup(front.Close)
	block, _ := pem.Decode([]byte(key.certificate))
	front.Client().Transport.(*http.Transport).TLSClientConfig.Certificates = []tls.Certificate{{Certificate: [][]byte{block.Bytes}, PrivateKey: key.private}} //nolint:errcheck // httptest's
	s.url, s.client = front.URL, front.Client()
	if text := s.want(http.StatusOK, "GET", "/portal/v1/ways", ""); text != `{"certificate":"contoso"}`+"\n" {
		t.Errorf("got %v, want only the certificate contoso", text)
	}
	resp, text := s.ask("POST", "/portal/v1/session", `{"certificate":true}`, "Origin", s.url, "Content-Type", "application/json")
	var session struct {
		Who   string
		Until time.Time
	}
	if err := json.Unmarshal([]byte(text), &session); err != nil || resp.StatusCode != http.StatusOK || session.Who != "cert:contoso" || session.Until.After(time.Now().Add(time.Hour)) {
		t.Errorf("got %s, %v, want a session of cert:contoso for at most an hour", text, err)
	}
	s.want(http.StatusForbidden, "GET", "/portal/v1/summary", "", "Cookie", cookieOf(resp))
}
