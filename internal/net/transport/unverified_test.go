package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
)

func TestUnverifiedNodeKeepsToItsFirstKey(t *testing.T) {
	var node UnverifiedNode
	connect := func(certificate, key string) error {
		shown := &x509.Certificate{Raw: []byte(certificate), RawSubjectPublicKeyInfo: []byte(key)}
		return node.TLSConfig().VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{shown}})
	}
	if err := connect("first", "a"); err != nil {
		t.Fatal(err)
	}
	if err := connect("other", "b"); !errors.Is(err, ErrSeveralNodes) {
		t.Errorf("another key: got %v, want %v", err, ErrSeveralNodes)
	}
	if err := connect("renewed", "a"); err != nil {
		t.Errorf("a renewed certificate: %v", err)
	}
	if got := string(node.Certificate().Raw); got != "first" {
		t.Errorf("the certificate to verify is %q, want the first", got)
	}
}
