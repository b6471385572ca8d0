package provisiontest

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"synod/internal/crypto/identity"
)

// NewNodeWithFiles is a node that lists one ledger file to one member. It returns the node's address
// and the certificate of its service.
func NewNodeWithFiles(t *testing.T, memberPEM string) (address, service string) {
	t.Helper()
	return NewNode(t, func(w http.ResponseWriter, r *http.Request) {
		if certs := r.TLS.PeerCertificates; len(certs) != 1 || identity.CertPEM(certs[0].Raw) != memberPEM {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, `{"chunks":[{"name":"ledger_1-9.committed","size":99}]}`)
	})
}

// NewNode is a node with this response to every request.
func NewNode(t *testing.T, response http.HandlerFunc) (address, service string) {
	t.Helper()
	key, err := identity.NewKey(identity.Secp384r1)
	if err != nil {
		t.Fatal(err)
	}
	der, err := identity.SelfSigned(key, identity.SelfSignedRequest{Subject: "CN=CCF Service", SANs: []string{"iPAddress:127.0.0.1"}, NotBefore: time.Now(), Days: 9})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(response)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String(), identity.CertPEM(der)
}
