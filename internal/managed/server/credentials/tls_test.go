package credentials

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/net/transport"
)

func TestAGivenCertificateIsReloaded(t *testing.T) {
	c := &clock{time.Date(2026, 3, 4, 5, 6, 7, 8, time.UTC)}
	dir := t.TempDir()
	authority, err := OpenAuthority(dir, c.now)
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	write := func(host string) []byte {
		made, err := authority.Issue([]string{host})
		if err != nil {
			t.Fatal(err)
		}
		der, err := x509.MarshalPKCS8PrivateKey(made.PrivateKey)
		if err != nil {
			t.Fatal(err)
		}
		for name, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: made.Certificate[0]}, keyFile: {Type: "PRIVATE KEY", Bytes: der}} {
			if err := os.WriteFile(name, pem.EncodeToMemory(block), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return made.Certificate[0]
	}
	first := write("one")
	files := ServerTLS{CertFile: certFile, KeyFile: keyFile, Now: c.now, Check: func(cert *x509.Certificate) error {
		if cert.DNSNames[0] == "refused" {
			return errors.New("refused")
		}
		return nil
	}}
	config, err := files.Config()
	if err != nil {
		t.Fatal(err)
	}
	shown := func() []byte {
		cert, err := config.GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		return cert.Certificate[0]
	}
	second := write("another-name")
	if !bytes.Equal(shown(), first) {
		t.Error("read again at once")
	}
	c.move(2 * reloadInterval)
	if !bytes.Equal(shown(), second) {
		t.Error("not read again")
	}
	write("refused")
	c.move(2 * reloadInterval)
	if !bytes.Equal(shown(), second) {
		t.Error("a refused certificate is served")
	}
	if _, err := files.Config(); err == nil {
		t.Error("a server starts with a refused certificate")
	}
	if err := os.WriteFile(certFile, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	c.move(2 * reloadInterval)
	if !bytes.Equal(shown(), second) {
		t.Error("a half-written file has replaced a good one")
	}
	if _, err := (ServerTLS{CertFile: certFile, KeyFile: keyFile, Now: c.now}).Config(); err == nil {
		t.Error("a broken certificate is taken at start")
	}
}

// The first ca.pem is from a host with another name, as in a pod.
func TestServerRunsForTwentyYears(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	first := testkit.Must(OpenAuthority(dir, c.now))
	elsewhere := *first.Certificate()
	elsewhere.RawSubject = nil
	elsewhere.Subject.CommonName = transport.ServerAuthorityName + " on another-host"
	saved := []byte(identity.CertPEM(testkit.Must(x509.CreateCertificate(rand.Reader, &elsewhere, &elsewhere, first.key.Public(), first.key))))
	testkit.NoError(t, os.WriteFile(first.file, saved, 0o600))

	authority := testkit.Must(OpenAuthority(dir, c.now))
	config := testkit.Must(ServerTLS{Authority: authority, Hosts: []string{"server"}, Now: c.now}.Config())
	byKey := x509.NewCertPool()
	transport.AddServerRoots(byKey, saved)
	for year := range 20 {
		c.move(365 * 24 * time.Hour)
		testkit.NoError(t, authority.Renew())
		present := x509.NewCertPool()
		present.AppendCertsFromPEM(testkit.Must(os.ReadFile(first.file)))
		for name, roots := range map[string]*x509.CertPool{"the first ca.pem": byKey, "the present ca.pem": present} {
			_, err := Served(config).Verify(x509.VerifyOptions{Roots: roots, CurrentTime: c.now()})
			if err != nil {
				t.Fatalf("year %d, with %s: %v", year, name, err)
			}
		}
	}
}

func TestStaticTokenSurvivesRestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	first, err := OpenToken(path)
	if err != nil || len(first) != 64 {
		t.Fatalf("got %q, %v, want a token of 64 characters", first, err)
	}
	if second, err := OpenToken(path); err != nil || second != first {
		t.Errorf("got %q, %v, want %q", second, err, first)
	}
	if err := os.WriteFile(path, []byte("short\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenToken(path); err == nil {
		t.Error("a short token is taken")
	}
}

// clock is a time that tests move.
type clock struct{ t time.Time }

func (c *clock) now() time.Time       { return c.t }
func (c *clock) move(d time.Duration) { c.t = c.t.Add(d) }

func TestServerIsTrustedOnceItsClockIsCorrected(t *testing.T) {
	for _, wrong := range []time.Duration{2 * time.Hour, 2 * authorityLife, -2 * authorityLife} {
		c := &clock{time.Now().Add(wrong)}
		authority := testkit.Must(OpenAuthority(t.TempDir(), c.now))
		config := testkit.Must(ServerTLS{Authority: authority, Hosts: []string{"server"}, Now: c.now}.Config())
		byKey := x509.NewCertPool()
		transport.AddServerRoots(byKey, testkit.Must(os.ReadFile(authority.file)))
		c.move(-wrong)
		testkit.NoError(t, authority.Renew())
		present := x509.NewCertPool()
		present.AppendCertsFromPEM(testkit.Must(os.ReadFile(authority.file)))
		for name, roots := range map[string]*x509.CertPool{"the first ca.pem": byKey, "the present ca.pem": present} {
			_, err := Served(config).Verify(x509.VerifyOptions{Roots: roots, CurrentTime: c.now()})
			if err != nil {
				t.Errorf("wrong by %v, with %s: %v", wrong, name, err)
			}
		}
	}
}
