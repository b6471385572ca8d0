package server

import (
	"fmt"
	"net/url"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/managed/provision"
)

// EntraCloud returns the cloud whose tokens new ledgers accept.
func (c *Config) EntraCloud() (provision.Entra, error) {
	e := provision.Entra{Authority: c.Entra.Authority, IssuerV1: c.Entra.IssuerV1}
	for _, address := range []string{e.Authority, e.IssuerV1} {
		if u, err := url.Parse(address); address != "" && (err != nil || u.Host == "" || address != "https://"+u.Host) {
			return e, fmt.Errorf("configuration: entra has the address %q: use https://HOST, without a slash at its end", address)
		}
	}
	if c.Entra.CA == "" {
		return e, nil
	}
	text, err := textfile.Read(c.Entra.CA)
	if err != nil {
		return e, fmt.Errorf("configuration: entra.ca: %w", err)
	}
	e.Roots = identity.OnlyCerts(text)
	if e.Roots == "" {
		return e, fmt.Errorf("configuration: entra.ca: %s has no certificate in PEM", c.Entra.CA)
	}
	return e, nil
}
