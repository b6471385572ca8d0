package transport

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

type holder struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

// certify makes a certificate for 127.0.0.1 and node.test. A nil key is a new one, and a nil issuer the key itself.
func certify(name string, key *ecdsa.PrivateKey, ca bool, issuer *holder) *holder {
	if key == nil {
		key = testkit.Must(identity.NewKey(identity.Secp256r1))
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"node.test"}, IsCA: ca, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
	}
	if issuer == nil {
		issuer = &holder{key, template}
	}
	return &holder{key, testkit.Must(x509.ParseCertificate(testkit.Must(x509.CreateCertificate(rand.Reader, template, issuer.cert, &key.PublicKey, issuer.key))))}
}

// get asks a server that shows a chain.
func get(t *testing.T, web *http.Transport, chain ...*holder) error {
	t.Helper()
	shown := tls.Certificate{PrivateKey: chain[0].key}
	for _, h := range chain {
		shown.Certificate = append(shown.Certificate, h.cert.Raw)
	}
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{shown}, MinVersion: tls.VersionTLS12}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	resp, err := web.RoundTrip(testkit.Must(http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, http.NoBody)))
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func TestPinnedAcceptsOnlyDirectLeaves(t *testing.T) {
	service := certify("service", nil, true, nil)
	node := certify("node", nil, false, service)
	previous := certify("previous", nil, true, service) // without limits, as CCF and 0.2.0 endorse it
	alone := certify("node", nil, true, nil)
	for name, c := range map[string]struct {
		pinned *holder
		chain  []*holder
		want   bool
	}{
		"a node":                        {service, []*holder{node}, true},
		"a renewed service certificate": {certify("service", service.key, true, nil), []*holder{node}, true},
		"a pinned self-signed node":     {alone, []*holder{alone}, true},
		"another self-signed node":      {service, []*holder{alone}, false},
		"the previous key":              {service, []*holder{previous}, false},
		"below the previous key":        {service, []*holder{certify("node", nil, false, previous), previous}, false},
		"below a node":                  {service, []*holder{certify("other", nil, false, node), node}, false},
	} {
		for _, dates := range []bool{true, false} {
			web := New(Pinned(c.pinned.cert))
			if web.DialContext = (&net.Dialer{}).DialContext; !dates {
				IgnoreDates(web)
			}
			if err := get(t, web, c.chain...); (err == nil) != c.want {
				t.Errorf("%s, dates checked %t: got %v, want accepted %t", name, dates, err, c.want)
			}
		}
	}
}

// Clients that only have the service certificate as their CA, as curl does, refuse the previous key too.
func TestEndorsementCertifiesNoServer(t *testing.T) {
	service, previous := certify("service", nil, true, nil), certify("previous", nil, true, nil)
	previous.cert = testkit.Must(identity.ParseCertPEM([]byte(testkit.Must(identity.EndorseService(previous.cert, 1, 9, service.key, service.cert)))))
	plain := Pinned(service.cert)
	plain.VerifyConnection = nil
	err := get(t, New(plain), certify("node", nil, false, previous), previous)
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); !ok || invalid.Reason != x509.IncompatibleUsage {
		t.Errorf("got %v, want an incompatible key usage", err)
	}
}

// expired returns the holder with a certificate that has ended.
func (h *holder) expired(issuer *holder) *holder {
	template := *h.cert
	template.NotAfter = time.Now().Add(-time.Minute)
	der := testkit.Must(x509.CreateCertificate(rand.Reader, &template, issuer.cert, &h.key.PublicKey, issuer.key))
	return &holder{h.key, testkit.Must(x509.ParseCertificate(der))}
}

func TestExpiredCopyStandsForItsKey(t *testing.T) {
	service := certify("service", nil, true, nil)
	node, saved := certify("node", nil, false, service), service.expired(service)
	asServer := func(ca *holder) *tls.Config {
		roots := x509.NewCertPool()
		AddServerRoots(roots, []byte(identity.CertPEM(ca.expired(ca).cert.Raw)))
		return &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	own := certify(ServerAuthorityName+" on host", nil, true, nil)
	for name, c := range map[string]struct {
		config *tls.Config
		shown  *holder
		want   bool
	}{
		"a node":                      {Pinned(saved.cert), node, true},
		"an expired node":             {Pinned(saved.cert), node.expired(service), false},
		"an expired self-signed node": {Pinned(saved.cert), saved, false},
		"another service's node":      {Pinned(saved.cert), certify("node", nil, false, certify("service", nil, true, nil)), false},
		"a server with its own CA":    {asServer(own), certify("server", nil, false, own), true},
		"a server with another CA":    {asServer(service), node, false},
	} {
		err := get(t, Direct(c.config), c.shown)
		if (err == nil) != c.want {
			t.Errorf("%s: got %v, want accepted %t", name, err, c.want)
		}
	}
}
