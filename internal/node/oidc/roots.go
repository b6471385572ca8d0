package oidc

import (
	"encoding/pem"
	"sync"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// Roots says which CAs may certify the servers of an issuer. The zero value allows none.
type Roots struct {
	Bundle string // the certificates that members have chosen, in PEM
	Public bool   // members have chosen none, so PublicBundle counts
}

// PEM returns the certificates.
func (r Roots) PEM() string {
	if r.Public {
		return PublicBundle()
	}
	return r.Bundle
}

// PublicBundle returns the CA bundle of an issuer that names none, as in a service from CCF 8: Mozilla's
// roots, in PEM. CCF 8 takes the host's roots, but a hostile host could add its own, answer for the issuer,
// and then sign tokens for any user. These are part of the binary, so the node's measurement covers them.
var PublicBundle = sync.OnceValue(func() string {
	var text []byte
	for root := range bundle.Roots() {
		// PEM cannot express a condition, such as the date from which Mozilla distrusts a root.
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return string(text)
})
