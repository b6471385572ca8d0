//go:build !js

package evidence

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"net/url"
)

// issuers returns the issuers of Intel's collateral as a header has them: those of revocation
// lists are authorities, those of other responses are not.
func (e *Endorsements) issuers(authorities bool) string {
	var signer, root []byte
	for _, c := range e.certs {
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
		switch {
		case bytes.Equal(c.RawIssuer, c.RawSubject):
			root = text
		case c.IsCA == authorities:
			signer = text
		}
	}
	return url.QueryEscape(string(signer) + string(root))
}

// isRootList reports whether a revocation list is of Intel's root.
func isRootList(der []byte) bool {
	list, err := x509.ParseRevocationList(der)
	return err == nil && list.Issuer.CommonName == "Intel SGX Root CA"
}
