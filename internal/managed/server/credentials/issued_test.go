package credentials

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
)

// startServer does what a server does at its start. It returns the certificates for clients that name a host, or "".
func startServer(dir string, c *clock, hosts ...string) func(name string) *x509.Certificate {
	authority := testkit.Must(OpenAuthority(dir, c.now))
	config := testkit.Must(ServerTLS{Authority: authority, Hosts: append(LoopbackHosts(), hosts...), Now: c.now}.Config())
	return func(name string) *x509.Certificate {
		return testkit.Must(config.GetCertificate(&tls.ClientHelloInfo{ServerName: name})).Leaf
	}
}

func TestCertificateOutlastsARestart(t *testing.T) {
	remove := func(dir string, names ...string) {
		for _, name := range names {
			testkit.NoError(t, os.Remove(filepath.Join(dir, name)))
		}
	}
	for name, tc := range map[string]struct {
		later           time.Duration
		more            []string
		change          func(dir string)
		keepsAll, keeps bool // the certificate for all hosts, and that for one
	}{
		"nothing has changed": {later: 59 * 24 * time.Hour, keepsAll: true, keeps: true},
		"another name":        {more: []string{"b.example"}, keeps: true},
		"another address":     {more: []string{"192.0.2.1"}, keeps: true},
		"it has aged":         {later: 61 * 24 * time.Hour},
		"the clock was ahead": {later: -time.Hour},
		"a new CA":            {change: func(dir string) { remove(dir, "ca.pem", "ca.key") }},
		"a damaged file":      {change: func(dir string) { testkit.NoError(t, os.Truncate(filepath.Join(dir, IssuedFile), 40)) }},
	} {
		c, dir := &clock{time.Now()}, t.TempDir()
		before := startServer(dir, c, "a.example")
		all, one := before(""), before("a.example")
		c.move(tc.later)
		if tc.change != nil {
			tc.change(dir)
		}
		hosts := append([]string{"a.example"}, tc.more...)
		after := startServer(dir, c, hosts...)
		if after("").Equal(all) != tc.keepsAll || after("a.example").Equal(one) != tc.keeps {
			t.Errorf("%s: kept %v and %v, want %v and %v", name, after("").Equal(all), after("a.example").Equal(one), tc.keepsAll, tc.keeps)
		}
		roots := x509.NewCertPool()
		roots.AddCert(testkit.Must(ReadAuthority(dir, c.now)).Certificate())
		for _, host := range hosts {
			for _, cert := range []*x509.Certificate{after(""), after(host)} {
				_, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: c.now()})
				if err != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
		}
		if after("stranger.example").VerifyHostname("stranger.example") == nil {
			t.Errorf("%s: a client has chosen a name", name)
		}
	}
}

// Whoever has copied the data directory must not get a certificate from the CA that replaces the copied one.
func TestNewAuthorityCertifiesANewKey(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	key := func(hosts ...string) string { return string(startServer(dir, c, hosts...)("").RawSubjectPublicKeyInfo) }
	first := key()
	if key("a.example") != first {
		t.Error("another name has changed the key")
	}
	testkit.NoError(t, os.Remove(filepath.Join(dir, "ca.pem")))
	testkit.NoError(t, os.Remove(filepath.Join(dir, "ca.key")))
	if key("a.example") == first {
		t.Error("the new CA has certified the earlier key")
	}
}

// A container has another name at each start, and DHCP renames laptops.
func TestBrowserAtAnAddressIgnoresTheNameOfTheMachine(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	authority := testkit.Must(OpenAuthority(dir, c.now))
	served := func(hosts []string, protocols ...string) *x509.Certificate {
		config := testkit.Must(ServerTLS{Authority: authority, Hosts: append(hosts, "192.0.2.1"), Now: c.now}.Config())
		return testkit.Must(config.GetCertificate(&tls.ClientHelloInfo{SupportedProtos: protocols})).Leaf
	}
	roots := x509.NewCertPool()
	roots.AddCert(testkit.Must(authority.BrowserRoot(append(LoopbackHosts(), "earlier-name", "192.0.2.1"))))
	cert := served(LocalHosts(), "h2", "http/1.1")
	_, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: "192.0.2.1"})
	testkit.NoError(t, err)
	if !served(LocalHosts(), "h2").Equal(cert) || !served(LoopbackHosts(), "h2").Equal(cert) {
		t.Error("the certificate has changed with a restart, or with the name of the machine")
	}
	for _, host := range LocalHosts() { // nginx verifies a name that it does not send
		testkit.NoError(t, served(LocalHosts()).VerifyHostname(host))
	}
}

func TestCertificateIsServedIfItCannotBeStored(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.Mkdir(filepath.Join(dir, IssuedFile), 0o700))
	testkit.NoError(t, startServer(dir, &clock{time.Now()}, "a.example")("a.example").VerifyHostname("a.example"))
}

func TestBrowserRootSignsOnlyForTheServer(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	hosts := []string{"Synod.example", "dev", "*.apps.example", "192.0.2.1"}
	authority := testkit.Must(OpenAuthority(dir, c.now))
	pinned := authority.Certificate()
	installed := testkit.Must(authority.BrowserRoot(hosts))
	if !installed.PermittedDNSDomainsCritical || !testkit.Must(authority.BrowserRoot(hosts)).Equal(installed) {
		t.Fatal("the constraints are not critical, or the root changes without a cause")
	}
	check := func(what string, root, cert *x509.Certificate, want bool) {
		t.Helper()
		roots := x509.NewCertPool()
		roots.AddCert(root)
		_, err := cert.Verify(x509.VerifyOptions{Roots: roots})
		if (err == nil) != want {
			t.Errorf("%s: got %v, want valid: %v", what, err, want)
		}
		rootFile := filepath.Join(dir, "root.pem")
		testkit.NoError(t, os.WriteFile(rootFile, []byte(identity.CertPEM(root.Raw)), 0o600))
		verify := exec.CommandContext(t.Context(), "openssl", "verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", rootFile) //nolint:gosec // the test's own file
		verify.Stdin = strings.NewReader(identity.CertPEM(cert.Raw))
		out, err := verify.CombinedOutput()
		if (err == nil) != want || !want && !strings.Contains(string(out), "subtree violation") {
			t.Errorf("%s: openssl: %v, want valid: %v\n%s", what, err, want, out)
		}
	}
	served := startServer(dir, c, hosts...)
	for _, name := range []string{"", "localhost", "synod.example", "dev", "one.apps.example"} {
		check("the server as "+name, installed, served(name), true)
	}
	for _, host := range []string{"bank.example", "example", "mail.synod.example", "web.dev", "192.0.2.2", "2001:db8::1"} {
		check(host, installed, testkit.Must(authority.Issue([]string{host})).Leaf, false)
	}

	hosts = append(hosts, "new.example")
	served = startServer(dir, c, hosts...)
	check("the earlier root at the earlier name", installed, served("synod.example"), true)
	check("the earlier root at the new name", installed, served("new.example"), false)
	check("the new root", testkit.Must(authority.BrowserRoot(hosts)), served("new.example"), true)
	check("a copy of ca.pem at the new name", pinned, served("new.example"), true)
	check("a copy of ca.pem at an address", pinned, served(""), true)
}
