package credentials

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

// BrowserRootFile is the file beside ca.pem that people install in browsers and operating systems.
const BrowserRootFile = "browser-ca.pem"

var dnsName = regexp.MustCompile(`^(?i)[a-z0-9_-]+(\.[a-z0-9_-]+)*$`)

// IsHost reports whether a text is an IP address, or a DNS name in ASCII.
func IsHost(text string) bool { return net.ParseIP(text) != nil || dnsName.MatchString(text) }

// BrowserRoot returns the certificate in BrowserRootFile, and writes it if the hosts or ca.pem have changed. It has the
// key and name of ca.pem, and critical name constraints, so whoever installs it trusts this server only for these hosts.
//
// ca.pem itself has none, because the copies that clients pin for this one server must outlast a change of its names.
func (a *Authority) BrowserRoot(hosts []string) (*x509.Certificate, error) {
	ca := a.Certificate()
	want := a.template(pkix.Name{}, 0)
	want.RawSubject, want.SubjectKeyId = ca.RawSubject, ca.SubjectKeyId
	want.NotBefore, want.NotAfter = ca.NotBefore, ca.NotAfter
	want.IsCA, want.BasicConstraintsValid, want.MaxPathLenZero = true, true, true
	want.KeyUsage = x509.KeyUsageCertSign
	want.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} // the constraints do not cover mail or code
	constrain(want, hosts)

	file := filepath.Join(filepath.Dir(a.file), BrowserRootFile)
	text, _ := os.ReadFile(file) //nolint:errcheck,gosec // in the server's data directory; no text has no certificate
	stored, err := parseAuthority(text, a.key)
	if err == nil && isSameRoot(stored, want) {
		return stored, nil
	}
	der, err := x509.CreateCertificate(rand.Reader, want, want, a.key.Public(), a.key)
	if err == nil {
		err = wholefile.Write(file, []byte(identity.CertPEM(der)), 0o644)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return x509.ParseCertificate(der)
}

// constrain limits a root to some hosts, and to the loopback ones: a kind of name without a permitted
// value would have no limit at all.
func constrain(root *x509.Certificate, hosts []string) {
	names, addresses := splitHosts(slices.Concat(LoopbackHosts(), hosts))
	root.PermittedDNSDomainsCritical = true
	for _, name := range names {
		domain := strings.ToLower(strings.TrimPrefix(name, "*."))
		if !dnsName.MatchString(domain) || slices.Contains(root.PermittedDNSDomains, domain) {
			continue
		}
		root.PermittedDNSDomains = append(root.PermittedDNSDomains, domain)
		// A constraint also permits all names below it, and a machine may be called "dev" or "app".
		below := func(other string) bool { return strings.HasSuffix(strings.ToLower(other), "."+domain) }
		if !slices.ContainsFunc(names, below) {
			root.ExcludedDNSDomains = append(root.ExcludedDNSDomains, "."+domain)
		}
	}
	for _, ip := range addresses {
		if short := ip.To4(); short != nil {
			ip = short
		}
		if !slices.ContainsFunc(root.PermittedIPRanges, func(r *net.IPNet) bool { return r.IP.Equal(ip) }) {
			root.PermittedIPRanges = append(root.PermittedIPRanges, &net.IPNet{IP: ip, Mask: net.CIDRMask(8*len(ip), 8*len(ip))})
		}
	}
}

func isSameRoot(a, b *x509.Certificate) bool {
	describe := func(c *x509.Certificate) string {
		return fmt.Sprint(c.RawSubject, c.NotBefore.Unix(), c.NotAfter.Unix(), c.PermittedDNSDomainsCritical, c.PermittedDNSDomains, c.ExcludedDNSDomains, c.PermittedIPRanges)
	}
	return describe(a) == describe(b)
}
