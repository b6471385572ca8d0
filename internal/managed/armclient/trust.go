package armclient

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"strings"
	"unicode"

	"synod/internal/net/transport"
)

var errNotPEM = errors.New("the server's CA certificate is not PEM")

// TLS returns the configuration of a client that accepts the CAs in authority, which is PEM. It accepts
// the system's CAs if authority is nil, or if alsoSystem is set.
func TLS(authority []byte, alsoSystem bool) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if authority == nil {
		return config, nil
	}
	config.RootCAs = x509.NewCertPool()
	if alsoSystem {
		system, err := x509.SystemCertPool()
		if err == nil { // a container may have no CAs
			config.RootCAs = system
		}
	}
	found := transport.AddServerRoots(config.RootCAs, authority)
	if !found {
		return nil, errNotPEM
	}
	return config, nil
}

// Origin returns a server's address in one spelling: https://HOST or https://HOST:PORT, in lower case
// and without the port 443. It returns "" for anything but an HTTPS address.
func Origin(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		return ""
	}
	return "https://" + strings.TrimSuffix(strings.Map(lowerASCII, u.Host), ":443")
}

// lowerASCII leaves other letters as they are. Unicode's lower case of İ is i, but a name with İ is another host.
func lowerASCII(r rune) rune {
	if r > unicode.MaxASCII {
		return r
	}
	return unicode.ToLower(r)
}

// IsLoopback reports whether an address names this machine as localhost, or by a loopback address.
func IsLoopback(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	return u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
}
