package armclient

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/net/transport"
)

// dialed returns the host and port that net/http would call for an address. It makes no connection.
func dialed(t *testing.T, address string) string {
	t.Helper()
	targets := make(chan string, 1)
	web := &http.Transport{DialContext: func(_ context.Context, _, target string) (net.Conn, error) {
		targets <- target
		return nil, errors.ErrUnsupported
	}}
	_, err := web.RoundTrip(testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, address, http.NoBody))) //nolint:bodyclose // no response
	if !errors.Is(err, errors.ErrUnsupported) {
		t.Fatal(err)
	}
	return <-targets
}

// An origin decides who gets a token, and where a member's signature counts.
func TestAnotherHostHasAnotherOrigin(t *testing.T) {
	const honest = "https://bigbank.example"
	if got := Origin("https://BIGBANK.example:443/"); got != honest {
		t.Errorf("got %s, want %s", got, honest)
	}
	for _, other := range []string{"https://b\u0130gbank.example", "https://b%C4%B0gbank.example"} {
		target := dialed(t, other)
		if target == dialed(t, honest) || Origin(other) == honest {
			t.Errorf("%s leads to %s, and has the origin %s", other, target, Origin(other))
		}
	}
}

// endedCA returns a CA's certificate that has expired, and a valid certificate that its key has signed.
func endedCA(name string) (ca []byte, signed *x509.Certificate) {
	key := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	root := &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(-time.Hour)}
	ca = []byte(identity.CertPEM(testkit.Must(x509.CreateCertificate(rand.Reader, root, root, key.Public(), key))))
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: "server"}, NotAfter: time.Now().Add(time.Hour)}
	return ca, testkit.Must(x509.ParseCertificate(testkit.Must(x509.CreateCertificate(rand.Reader, leaf, root, key.Public(), key))))
}

// A server renews its ca.pem with the same key. People keep their copies, also in one file with the issuer's CA.
func TestExpiredCopyOfTheServersCACountsBesideOtherCAs(t *testing.T) {
	own, server := endedCA(transport.ServerAuthorityName)
	company, issuer := endedCA("Company")
	for _, alsoSystem := range []bool{false, true} {
		for place, authority := range map[string][]byte{"first": slices.Concat(own, company), "last": slices.Concat(company, own)} {
			options := x509.VerifyOptions{Roots: testkit.Must(TLS(authority, alsoSystem)).RootCAs}
			_, err := server.Verify(options)
			if err != nil {
				t.Errorf("%s in the file, with the system's CAs %t: %v", place, alsoSystem, err)
			}
			_, err = issuer.Verify(options)
			if err == nil {
				t.Errorf("with the system's CAs %t: another CA counts after its end", alsoSystem)
			}
		}
	}
}
