package client

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/net/transport"
)

// Identity describes a node and its service.
type Identity struct {
	ServiceCertificate []byte // PEM
	NodeCertificate    *x509.Certificate
	ServiceStatus      string // Opening, Open, …
	RecoveryCount      int
}

// ErrNotOfService is the error for a node whose certificate was not signed by the service
// that the node reports.
var ErrNotOfService = errors.New("the node's certificate was not issued by the service that the node reports")

// identityMax is the maximum size of the response with the service's identity, in bytes.
const identityMax = 1 << 20

// FetchIdentity fetches the identity of the service from the node at an https URL. It only
// checks that this service signed the node's certificate. Before you trust the service,
// compare its fingerprint with one from another source.
func FetchIdentity(ctx context.Context, rawURL string, timeout time.Duration) (*Identity, error) {
	base, err := url.Parse(rawURL)
	if err != nil {
		return nil, fmt.Errorf("service URL: %w", err)
	}
	if base.Scheme != "https" || base.Host == "" {
		return nil, fmt.Errorf("service URL %q: %w", rawURL, ErrNotSecure)
	}
	// This request is made to learn the service certificate. It is checked after the
	// response.
	web := transport.New(transport.Unverified())
	web.DisableKeepAlives = true
	defer web.CloseIdleConnections()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+base.Host+"/node/network", http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("service URL: %w", err)
	}
	resp, err := (&http.Client{Transport: web, CheckRedirect: refuseRedirect, Timeout: timeout}).Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := textfile.ReadAll(resp.Body, identityMax)
	if err != nil {
		return nil, fmt.Errorf("network: %w", err)
	}
	var network Network
	if err := json.Unmarshal(body, &network); err != nil || resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("network: %s is not a node of a service (status %d)", rawURL, resp.StatusCode)
	}
	return identityOf(&network, resp.TLS.PeerCertificates[0])
}

// refuseRedirect is needed because nothing has authenticated the server, which could send the caller to any host
// that it can reach. Each node responds to this request itself.
func refuseRedirect(*http.Request, []*http.Request) error {
	return errors.New("the server redirects, so it is not a node of a service: check the address")
}

// identityOf checks that the node's certificate was signed by the service that the node
// reports.
func identityOf(network *Network, node *x509.Certificate) (*Identity, error) {
	service, err := identity.ParseCertPEM([]byte(network.ServiceCertificate))
	if errors.Is(err, identity.ErrNoPEM) {
		return nil, errors.New("network: the node reports no service certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("network: service %w", err)
	}
	if err := transport.CheckPinned(node, service); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotOfService, err)
	}
	return &Identity{
		ServiceCertificate: []byte(identity.CertPEM(service.Raw)), NodeCertificate: node,
		ServiceStatus: network.ServiceStatus, RecoveryCount: network.RecoveryCount,
	}, nil
}
