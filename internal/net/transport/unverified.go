package transport

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync/atomic"
)

// ErrSeveralNodes means that an address leads to more than one node, as that of a load balancer does.
var ErrSeveralNodes = errors.New("several nodes respond at this address")

// Unverified returns a TLS configuration that accepts any server. It is for a single request that
// asks who the server is. The caller sends no credentials, and judges the certificate afterwards.
func Unverified() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true} //nolint:gosec // see above
}

// UnverifiedNode keeps several requests with one node that is not verified yet.
//
// A node's evidence vouches for its TLS key, and so for the responses that came with that key. If a
// later connection could have another key, the host could let a real node send the evidence, and
// answer the other requests itself. So the first key is the only one. The zero value is ready to use.
type UnverifiedNode struct {
	first atomic.Pointer[x509.Certificate]
}

// TLSConfig accepts any first server. For another key after that, the error is ErrSeveralNodes.
func (n *UnverifiedNode) TLSConfig() *tls.Config {
	config := Unverified()
	config.VerifyConnection = func(state tls.ConnectionState) error {
		shown := state.PeerCertificates[0]
		n.first.CompareAndSwap(nil, shown)
		if !bytes.Equal(n.first.Load().RawSubjectPublicKeyInfo, shown.RawSubjectPublicKeyInfo) {
			return ErrSeveralNodes
		}
		return nil
	}
	return config
}

// Certificate returns the certificate that the caller must verify. It is nil before the first connection.
func (n *UnverifiedNode) Certificate() *x509.Certificate { return n.first.Load() }
