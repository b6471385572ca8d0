package credentials

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"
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
	config, err := ServerTLS{CertFile: certFile, KeyFile: keyFile, Now: c.now}.Config()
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
