package pods

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/driver"
)

const (
	// askTimeout is the time limit for each of the first requests to a node. It responds to them from memory.
	askTimeout = time.Second
	// responseMax is the size of the largest response that is read, in bytes.
	responseMax = 64 << 10
)

// nodeInfo is what a new node says about itself.
type nodeInfo struct{ nodeID, serviceCertificate string }

// ask asks a new node for its ID and, unless it joins, for the certificate of the service that it has
// created. Fields are "" while the node cannot respond, and the error says why.
func (d *Driver) ask(ctx context.Context, ip string, kind driver.Kind) (a nodeInfo, err error) {
	var service struct {
		Certificate string `json:"service_certificate"`
	}
	own, err := d.get(ctx, hostPort(ip, portSelf), "/node/network", &service)
	if own != nil {
		a.nodeID = string(identity.NodeIDOf(own.PublicKey))
	}
	if err != nil || kind == driver.KindJoin {
		return a, err
	}
	// Until its first transaction, a node that recovers names the earlier service, whatever its state. The
	// response is recorded for good, so it counts only if clients can check the node with it.
	named, err := identity.ParseCertPEM([]byte(service.Certificate))
	if err != nil {
		return a, fmt.Errorf("service certificate: %w", err)
	}
	endorsed, err := d.get(ctx, hostPort(ip, portClients), "/node/network", &struct{}{})
	if endorsed == nil {
		return a, err
	}
	if err := endorsed.CheckSignatureFrom(named); err != nil {
		return a, fmt.Errorf("it names a service that has not signed its certificate: %w", err)
	}
	a.serviceCertificate = service.Certificate
	return a, nil
}

// get reads JSON from a new node. It returns the node's certificate also if the response is an error.
func (d *Driver) get(ctx context.Context, address, path string, out any) (*x509.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	transport := &http.Transport{
		DialContext: d.o.Dial,
		// Nothing is known about the node yet: its response is what all later connections are checked with.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}, //nolint:gosec // see above
	}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("GET %s: %w", request.URL, err)
	}
	defer response.Body.Close()
	certificate := response.TLS.PeerCertificates[0]
	if response.StatusCode != http.StatusOK {
		return certificate, fmt.Errorf("GET %s: status %d", request.URL, response.StatusCode)
	}
	if err := json.NewDecoder(io.LimitReader(response.Body, responseMax)).Decode(out); err != nil {
		return certificate, fmt.Errorf("GET %s: %w", request.URL, err)
	}
	return certificate, nil
}

func hostPort(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
