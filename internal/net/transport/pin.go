package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"

	"synod/internal/crypto/identity"
)

// Pinned returns the TLS configuration of a client that accepts only nodes of a service. It checks
// names and dates as usual, and then calls CheckPinned.
func Pinned(service *x509.Certificate) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(service)
	return &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: roots,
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
