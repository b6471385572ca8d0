package recoveries

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
)

// Address is where a host shows one node after the other, over TLS.
type Address struct {
	server *httptest.Server
	shown  atomic.Pointer[Node]
}

// Listen returns an address that is closed after the test.
func Listen(t *testing.T) *Address {
	t.Helper()
	a := &Address{}
	a.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { a.shown.Load().ServeHTTP(w, r) }))
	a.server.TLS = &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{services[a.shown.Load().Key].tls}}, nil
	}}
	a.server.StartTLS()
	t.Cleanup(a.server.Close)
	return a
}

// Show puts a node at the address, and returns a client that has pinned its service.
func (a *Address) Show(t *testing.T, n *Node) *client.Client {
	t.Helper()
	before := a.shown.Swap(n)
	if before != nil && before.Key != n.Key {
		a.server.CloseClientConnections()
	}
	cl := testkit.Must(client.Dial(a.server.URL, client.WithServiceCertificate([]byte(n.Certificate()))))
	t.Cleanup(cl.Close)
	return cl
}
