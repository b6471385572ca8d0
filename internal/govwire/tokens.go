package govwire

// Tokens is the response at ResourceTokens. It has all that decides which tokens are accepted.
type Tokens struct {
	CACertBundles map[string]string     `json:"caCertBundles"` // PEM, by name
	Issuers       map[string]Issuer     `json:"issuers"`
	Keys          map[string][]TokenKey `json:"keys"` // by key ID
}

// Issuer has the settings of an issuer of tokens.
type Issuer struct {
	// Audiences is nil if members have set none. Nodes then accept every audience.
	Audiences        []string `json:"audiences,omitzero"`
	AutoRefresh      bool     `json:"autoRefresh"`
	CACertBundleName string   `json:"caCertBundleName,omitempty"`
}

// TokenKey is a key that signs tokens.
type TokenKey struct {
	Constraint *string `json:"constraint"`
	Issuer     string  `json:"issuer"`
	PublicKey  string  `json:"publicKey"` // PEM
}
