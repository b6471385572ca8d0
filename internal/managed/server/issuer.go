package server

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"

	"synod/internal/base/textfile"
	"synod/internal/net/transport"
)

// issuerClient returns the client for requests to the issuer. With oidc.ca, it accepts no other CA.
func (c *Config) issuerClient() (*http.Client, error) {
	if c.OIDC.CA == "" {
		return http.DefaultClient, nil
	}
	text, err := textfile.ReadPEM(c.OIDC.CA)
	if err != nil {
		return nil, fmt.Errorf("configuration: oidc.ca: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("configuration: oidc.ca: %s has no certificate in PEM", c.OIDC.CA)
	}
	return &http.Client{Transport: transport.New(&tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12})}, nil
}
