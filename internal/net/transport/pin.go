package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"synod/internal/crypto/identity"
)

// ServerAuthorityName begins the common name of the CA that a managed service makes for itself.
const ServerAuthorityName = "Synod server"

// withoutDates returns a root that stands for a certificate's key. A renewal keeps the key, so the dates of a
// saved copy say nothing about its owner. The dates of what the key has signed still count.
func withoutDates(saved *x509.Certificate) *x509.Certificate {
	root := *saved
	root.NotBefore = time.Time{}
	root.NotAfter = time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC)
	return &root
}

// ServiceRoots returns the roots for the nodes of a service. The service's certificate may be an expired copy.
func ServiceRoots(service *x509.Certificate) *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AddCert(withoutDates(service))
	return roots
}

// AddServerRoots adds the roots for a managed service, and reports whether the PEM text has any. An expired copy of the
// server's own CA certificate will do. Other CAs keep their end, because nobody may guard their keys after it.
func AddServerRoots(roots *x509.CertPool, text []byte) bool {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := identity.ParseCertPEM(pem.EncodeToMemory(block))
		if err == nil && strings.HasPrefix(cert.Subject.CommonName, ServerAuthorityName) {
			roots.AddCert(withoutDates(cert)) // the pool then skips the same certificate in the text
		}
	}
	return roots.AppendCertsFromPEM(text)
}

// Pinned returns the TLS configuration of a client that accepts only nodes of a service. It checks the node's
// names and dates as usual, and then calls CheckPinned. The service's certificate may be an expired copy.
func Pinned(service *x509.Certificate) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: ServiceRoots(service),
		VerifyConnection: func(state tls.ConnectionState) error { return CheckPinned(state.PeerCertificates[0], service) },
	}
}

// CheckPinned checks that the pinned key signed a server's certificate directly; see
// identity.EndorsedBy. The server may also present the pinned certificate itself, as an interface
// with the authority Node does. CheckPinned ignores names and dates.
func CheckPinned(server, pinned *x509.Certificate) error {
	if server.Equal(pinned) {
		return nil
	}
	if err := identity.EndorsedBy(server, pinned.PublicKey); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: []*x509.Certificate{server}, Err: err}
	}
	return nil
}

// IgnoreDates makes a transport with a configuration from Pinned check keys and names, but no dates.
// The transport must have a DialContext and a TLSHandshakeTimeout.
func IgnoreDates(web *http.Transport) {
	pinned := web.TLSClientConfig
	web.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		config := pinned.Clone()
		config.ServerName = host
		config.InsecureSkipVerify = true //nolint:gosec // VerifyConnection checks all but dates
		config.VerifyConnection = func(state tls.ConnectionState) error {
			return errors.Join(pinned.VerifyConnection(state), state.PeerCertificates[0].VerifyHostname(host))
		}
		plain, err := web.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, web.TLSHandshakeTimeout)
		defer cancel()
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			_ = plain.Close()
			return nil, err
		}
		return conn, nil
	}
}
