package gov

import (
	"encoding/pem"

	"synod/app"
	"synod/internal/store/tables"
)

// issuerJSON and keyJSON are token issuers and their keys in the API's format.
type issuerJSON struct {
	Audiences        []string `json:"audiences,omitzero"`
	AutoRefresh      bool     `json:"autoRefresh"`
	CACertBundleName string   `json:"caCertBundleName,omitempty"`
}

type keyJSON struct {
	Constraint *string `json:"constraint"`
	Issuer     string  `json:"issuer"`
	PublicKey  string  `json:"publicKey"` // PEM
}

// jwkJSON has all that decides which tokens are accepted.
type jwkJSON struct {
	CACertBundles map[string]string     `json:"caCertBundles"`
	Issuers       map[string]issuerJSON `json:"issuers"`
	Keys          map[string][]keyJSON  `json:"keys"`
}

// jwk returns the accepted token issuers and their keys.
func (g *gov) jwk(c *app.Context) error {
	p := policyReader{tx: c.Tx()}
	issuers := map[string]issuerJSON{}
	for name, issuer := range rows[tables.JWTIssuer](&p, tables.JWTIssuers) {
		issuers[name] = issuerJSON{issuer.Audiences, issuer.AutoRefresh, issuer.CACertBundleName}
	}
	keys := map[string][]keyJSON{}
	for kid, list := range rows[[]tables.JWTKey](&p, tables.JWTSigningKeys) {
		keys[kid] = []keyJSON{}
		for _, key := range list {
			shown := keyJSON{Issuer: key.Issuer, PublicKey: publicKeyPEM(key.PublicKey)}
			if key.Constraint != "" {
				shown.Constraint = &key.Constraint
			}
			keys[kid] = append(keys[kid], shown)
		}
	}
	bundles := rows[string](&p, tables.CACertBundles)
	if p.err != nil {
		return errTable(p.err)
	}
	return c.JSON(jwkJSON{CACertBundles: bundles, Issuers: issuers, Keys: keys})
}

func publicKeyPEM(spki []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))
}
