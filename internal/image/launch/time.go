package launch

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"synod/internal/crypto/identity"
)

// Time is the key time of the launch document. It names the servers by which the init sets the clock.
type Time struct {
	// Servers speak Network Time Security (RFC 8915). Each is HOST or HOST:PORT.
	Servers []string `json:"servers"`
	// Roots has the only authorities that may certify the servers, as PEM. Without it, those of
	// Mozilla's list may, which is part of the init.
	Roots string `json:"roots,omitempty"`
	// Required stops a machine that gets no time at its boot.
	Required bool `json:"required,omitempty"`
}

// TimeServersMax is the number of servers that a Time can name.
const TimeServersMax = 9

// readTime returns a Time whose servers all have a port.
func readTime(v any) (*Time, error) {
	o, ok := v.(object)
	if !ok {
		return nil, errors.New("want an object with servers, roots and required")
	}
	t := &Time{}
	err := readFields(o, "servers, roots or required", map[string]field{
		"servers": {&t.Servers, `["time.example.com"]`}, "roots": {&t.Roots, `"-----BEGIN CERTIFICATE-----\n…"`}, "required": {&t.Required, "true"},
	})
	if err != nil {
		return nil, err
	}
	if len(t.Servers) == 0 || len(t.Servers) > TimeServersMax {
		return nil, fmt.Errorf("servers has %d entries, want 1 to %d", len(t.Servers), TimeServersMax)
	}
	for i, server := range t.Servers {
		t.Servers[i], err = timeAddress(server)
		if err != nil {
			return nil, err
		}
		if slices.Contains(t.Servers[:i], t.Servers[i]) { // it would count twice in a majority
			return nil, fmt.Errorf("servers has %s twice: remove one", t.Servers[i])
		}
	}
	_, named := o["roots"]
	if named { // an empty value must not mean all public authorities
		_, err = t.RootPool()
	}
	return t, err
}

var hostName = regexp.MustCompile(`^([a-z0-9][a-z0-9-]{0,62}\.){0,16}[a-z][a-z0-9-]{0,62}$`)

// timeAddress returns a server as HOST:PORT, in one spelling.
func timeAddress(server string) (string, error) {
	host, digits, hasPort := strings.Cut(strings.ToLower(server), ":")
	if !hasPort {
		digits = "4460" // of the key establishment of NTS
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	ip, _ := netip.ParseAddr(host) // not usable if host is a name
	if err != nil || port == 0 || !Usable(ip) && !hostName.MatchString(host) {
		return "", fmt.Errorf("servers has %.80q, want a name or an IPv4 address, such as time.example.com or 10.0.0.1:4460", server)
	}
	return fmt.Sprintf("%s:%d", host, port), nil
}

// RootPool returns the certificates of Roots.
func (t *Time) RootPool() (*x509.CertPool, error) {
	roots := identity.CertsDER([]byte(t.Roots))
	// A block that is skipped would be a root that members see, and that has no effect.
	if len(roots) == 0 || len(roots) != strings.Count(t.Roots, "-----BEGIN") {
		return nil, errors.New("roots must have certificates as PEM, and no other blocks")
	}
	pool := x509.NewCertPool()
	for _, der := range roots {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("roots has a damaged certificate: %w", err)
		}
		pool.AddCert(certificate)
	}
	return pool, nil
}
