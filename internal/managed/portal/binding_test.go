package portal_test

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/portal"
)

// connect returns the local portal for a server.
func connect(t *testing.T, address string, server *x509.Certificate) *service {
	t.Helper()
	upstream, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(server)
	local := httptest.NewUnstartedServer(nil)
	local.Config.Handler = portal.Local(nil, upstream, &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}, local.Listener.Addr(), slog.New(slog.DiscardHandler))
	local.Start()
	t.Cleanup(local.Close)
	return &service{T: t, url: local.URL, client: local.Client()}
}

// TestSignInIsBoundToItsServer: a server that shows another server's challenge gets no sign-in there.
func TestSignInIsBoundToItsServer(t *testing.T) {
	s := newService(t, nil)
	key := newBrowserKey(t)
	cert, err := identity.ParseCertPEM([]byte(key.certificate))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.store.AddRole(t.Context(), model.RoleAssignment{Principal: model.KeyPrincipal(string(identity.MemberIDOf(cert.Raw))), Role: "reader", Scope: "/"}); err != nil {
		t.Fatal(err)
	}
	signIn := func(status int, at *service, origin, challenge string, headers ...string) string {
		t.Helper()
		return at.want(status, "POST", "/portal/v1/session", body(t, map[string]any{"member": key.prove(t, origin, challenge)}),
			append([]string{"Origin", at.url, "Content-Type", "application/json"}, headers...)...)
	}
	honest := connect(t, s.url, s.certificate)
	signIn(http.StatusOK, honest, honest.url, honest.challenge())

	otherKey, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(otherKey, identity.SelfSignedRequest{Subject: "CN=other", SANs: []string{identity.SANOf("127.0.0.1")}, NotBefore: time.Now().Add(-time.Hour), Days: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, copied := range []string{s.challenge(), honest.challenge()} {
		other := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"challenge":"`+copied+`"}`)
		}))
		other.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: otherKey}}, MinVersion: tls.VersionTLS12}
		other.StartTLS()
		t.Cleanup(other.Close)
		local := connect(t, other.URL, other.Certificate())
		if text := signIn(http.StatusForbidden, s, local.url, local.challenge()); !strings.Contains(text, "OtherServer") {
			t.Errorf("got %v, want %q in it", text, "OtherServer")
		}
		// A response of the server must not become a page of the local origin, which has the keys.
		if resp, _ := local.ask("GET", "/portal/v1/page", ""); !strings.HasPrefix(resp.Header.Get("Content-Security-Policy"), "default-src 'none';") {
			t.Errorf("got %+v, want a content security policy that begins with default-src 'none'", resp.Header)
		}
	}
	signIn(http.StatusForbidden, s, honest.url, s.challenge())
	signIn(http.StatusForbidden, s, honest.url, s.challenge(), "Origin", honest.url, "Authorization", "Bearer x")
}

// TestBehindAProxyASignInIsBoundToItsAddress: a command sees the proxy's key, and signs the proxy's address.
func TestBehindAProxyASignInIsBoundToItsAddress(t *testing.T) {
	const public, proxyKey = "https://bigbank.example", ".key-of-the-proxy"
	direct := newService(t, nil)
	config := direct.config
	config.ProxyOrigin = public
	handler, err := portal.New(config)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	proxied := &service{T: t, url: server.URL, client: server.Client()}
	key := newBrowserKey(t)
	cert, err := identity.ParseCertPEM([]byte(key.certificate))
	if err != nil {
		t.Fatal(err)
	}
	err = direct.store.AddRole(t.Context(), model.RoleAssignment{Principal: model.KeyPrincipal(string(identity.MemberIDOf(cert.Raw))), Role: "reader", Scope: "/"})
	if err != nil {
		t.Fatal(err)
	}
	send := func(status int, at *service, proof any) {
		t.Helper()
		at.want(status, "POST", "/portal/v1/key-codes", body(t, map[string]any{"member": proof}), "Origin", at.url, "Content-Type", "application/json")
	}
	proof := key.prove(t, public, proxied.challenge()+proxyKey)
	send(http.StatusOK, proxied, proof)
	send(http.StatusUnauthorized, proxied, proof) // once
	send(http.StatusOK, proxied, key.prove(t, "https://BigBank.example:443", proxied.challenge()+proxyKey))
	// The address in the header Host, which is proxied.url, counts no more than any other.
	for _, other := range []string{"https://hostile.example", public + ":8443", public + ".hostile.example", "http://bigbank.example", "https://b\u0130gbank.example", proxied.url, ""} {
		send(http.StatusForbidden, proxied, key.prove(t, other, proxied.challenge()+proxyKey))
	}
	for _, origin := range []string{public, direct.url, ""} {
		send(http.StatusForbidden, direct, key.prove(t, origin, direct.challenge()+proxyKey))
	}
}

// TestLocalPortalSignsInThroughAProxy: another address, which passes on the same challenges, gets no sign-in.
func TestLocalPortalSignsInThroughAProxy(t *testing.T) {
	s := newService(t, nil)
	front, relay := httptest.NewUnstartedServer(nil), httptest.NewUnstartedServer(nil)
	config := s.config
	config.ProxyOrigin = "https://" + front.Listener.Addr().String()
	config.Certificate = nil // the server does not know the key that clients see
	handler, err := portal.New(config)
	if err != nil {
		t.Fatal(err)
	}
	key := newBrowserKey(t)
	cert, err := identity.ParseCertPEM([]byte(key.certificate))
	if err != nil {
		t.Fatal(err)
	}
	err = s.store.AddRole(t.Context(), model.RoleAssignment{Principal: model.KeyPrincipal(string(identity.MemberIDOf(cert.Raw))), Role: "reader", Scope: "/"})
	if err != nil {
		t.Fatal(err)
	}
	for server, status := range map[*httptest.Server]int{front: http.StatusOK, relay: http.StatusForbidden} {
		server.Config.Handler = handler
		server.StartTLS()
		t.Cleanup(server.Close)
		local := connect(t, server.URL, server.Certificate())
		proof := key.prove(t, local.url, local.challenge())
		local.want(status, "POST", "/portal/v1/session", body(t, map[string]any{"member": proof}), "Origin", local.url, "Content-Type", "application/json")
	}
}
