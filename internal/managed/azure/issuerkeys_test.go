package azure

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/internal/managed/model"
)

// signIn is a server whose issuer responds as a test says.
type signIn struct {
	*service
	*provider
	metadata, keys atomic.Pointer[http.HandlerFunc]
}

func text(status int, format string, a ...any) *http.HandlerFunc {
	h := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprintf(w, format, a...)
	})
	return &h
}

func newSignIn(t *testing.T) *signIn {
	t.Helper()
	s := &signIn{provider: newProvider(t)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/keys" {
			(*s.keys.Load())(w, r)
		} else {
			(*s.metadata.Load())(w, r)
		}
	}))
	t.Cleanup(server.Close)
	s.URL = server.URL
	s.metadata.Store(text(200, `{"issuer":%q,"jwks_uri":%q,"id_token_signing_alg_values_supported":["RS256","HS256"]}`, s.URL, s.URL+"/keys"))
	s.keys.Store(text(200, `{"keys":[%s]}`, s.jwk("k")))
	s.service = newService(t, func(c *Config) {
		auth, err := NewAuth(AuthConfig{Issuer: s.URL, Audience: "synod", Now: c.Now, Client: server.Client()})
		if err != nil {
			t.Fatal(err)
		}
		c.Auth = auth
	})
	return s
}

func (s *signIn) jwk(kid string) string {
	octets := base64.RawURLEncoding.EncodeToString
	return fmt.Sprintf(`{"kty":"RSA","use":"sig","kid":%q,"n":%q,"e":%q}`, kid, octets(s.key.N.Bytes()), octets(big.NewInt(int64(s.key.E)).Bytes()))
}

// ask sends a good token but for what is changed; 403 is the response to a caller that is
// known and has no role.
func (s *signIn) ask(t *testing.T, status int, change map[string]any) response {
	t.Helper()
	claims := map[string]any{"iss": s.URL, "sub": "ann-1", "aud": "synod", "exp": s.clock.now().Add(time.Hour).Unix()}
	for name, v := range change {
		claims[name] = v
	}
	return s.want(t, status, "GET", "/subscriptions"+azure, "", "Authorization", "Bearer "+s.token(t, claims))
}

// TestIssuerGivesNoKeys: tokens of keys that are known are taken, others cannot be judged.
func TestIssuerGivesNoKeys(t *testing.T) {
	for name, silent := range map[string]*http.HandlerFunc{"503": text(503, "secret"), "no JSON": text(200, "<html>secret")} {
		t.Run(name, func(t *testing.T) {
			s := newSignIn(t)
			good := s.keys.Load()
			s.keys.Store(silent)
			a := s.ask(t, 503, nil)
			if a.code(t) != CodeAuthenticationOffline || !strings.Contains(a.body, "does not return its keys") || strings.Contains(a.body, "secret") {
				t.Errorf("got %v, want code %v, %q in it and no %q in it", a.body, CodeAuthenticationOffline, "does not return its keys", "secret")
			}
			s.keys.Store(good)
			s.clock.move(2 * keysInterval)
			s.ask(t, 403, nil)
			s.keys.Store(silent)
			s.clock.move(2 * keysInterval)
			s.ask(t, 403, nil)
			s.ask(t, 401, map[string]any{"aud": "other"})
			// Of the same key ID and another key, and of a key that may be new.
			s.key = newProvider(t).key
			s.ask(t, 401, nil)
			s.keys.Store(text(200, `{"keys":[%s]}`, s.jwk("other")))
			s.clock.move(2 * keysInterval)
			s.ask(t, 401, nil)
			s.keys.Store(silent)
			s.clock.move(2 * keysInterval)
			s.ask(t, 503, nil)
		})
	}
}

// TestIssuerWithOtherKeys: keys that are not understood cost the others nothing.
func TestIssuerWithOtherKeys(t *testing.T) {
	s := newSignIn(t)
	s.keys.Store(text(200, `{"keys":[
		{"kty":"ML-DSA","kid":"1","pub":"AQ"}, {"kty":"EC","kid":"2","crv":"secp256k1","x":"AQ","y":"AQ"}, {"kty":"EC","kid":"3","crv":"P-256","x":"AQ","y":"AQ"},
		{"kty":"RSA","kid":"4"}, {"kty":"RSA","kid":5}, {"kty":"oct","k":"AQ"}, 6, %s, %s]}`,
		strings.Replace(s.jwk("k"), `"sig"`, `"enc"`, 1), strings.Replace(s.jwk("k"), `"kid"`, `"x5c":["no certificate"],"kid"`, 1)))
	s.ask(t, 403, nil)
}

// TestClaimsAreAcceptedInEachIssuersForm: providers write the same thing in several ways.
func TestClaimsAreAcceptedInEachIssuersForm(t *testing.T) {
	s := newSignIn(t)
	if err := s.Store.AddRole(t.Context(), model.RoleAssignment{Principal: "email:ann@contoso.example", Role: "reader", Scope: "/"}); err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		verified any
		status   int
	}{{true, 200}, {"true", 200}, {false, 403}, {"false", 403}, {"", 403}, {1, 403}, {nil, 403}} {
		s.ask(t, tc.status, map[string]any{"email": "ann@contoso.example", "email_verified": tc.verified})
	}
	exp := float64(s.clock.now().Add(time.Hour).Unix()) + 0.5
	s.ask(t, 403, map[string]any{"aud": []string{"other", "synod"}, "exp": json.Number(fmt.Sprintf("%.1f", exp))})
}

// TestIssuerOfAnotherName: the metadata of Entra's v1.0, for one, name another issuer than
// the address that they are at.
func TestIssuerOfAnotherName(t *testing.T) {
	s := newSignIn(t)
	s.metadata.Store(text(200, `{"issuer":"https://sts.example/t/","jwks_uri":%q}`, s.URL+"/keys"))
	if a := s.ask(t, 503, nil); !strings.Contains(a.body, "names another issuer, https://sts.example/t/. Correct oidc.issuer") {
		t.Errorf("got %v, want the advice to correct oidc.issuer", a.body)
	}
}

// TestIssuerThatMoved: an issuer may send to another address for its metadata and keys.
func TestIssuerThatMoved(t *testing.T) {
	s := newSignIn(t)
	metadata, keys := s.metadata.Load(), s.keys.Load()
	moved := func(there *http.HandlerFunc) *http.HandlerFunc {
		h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("moved") {
				(*there)(w, r)
				return
			}
			http.Redirect(w, r, r.URL.Path+"?moved", http.StatusMovedPermanently) //nolint:gosec // the test's own server
		})
		return &h
	}
	s.metadata.Store(moved(metadata))
	s.keys.Store(moved(keys))
	s.ask(t, 403, nil)
	circle := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, r.URL.Path, http.StatusFound) }) //nolint:gosec // the test's own server
	s = newSignIn(t)
	s.keys.Store(&circle)
	s.ask(t, 503, nil)
}

// A silent issuer is asked as rarely as one that responds.
func TestRequestsToUnresponsiveIssuerAreLimited(t *testing.T) {
	asked := 0
	now := time.Now()
	s := &rateLimited{now: func() time.Time { return now }, next: roundTrip(func(*http.Request) (*http.Response, error) {
		asked++
		return nil, io.ErrUnexpectedEOF
	})}
	for range 3 {
		r := httptest.NewRequestWithContext(t.Context(), "GET", "https://issuer.example/keys", nil)
		if _, err := s.RoundTrip(r); err == nil { //nolint:bodyclose // there is none
			t.Error("a response of nobody")
		}
	}
	if asked != 1 {
		t.Errorf("asked %d times", asked)
	}
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
