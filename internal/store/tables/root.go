package tables

// RootChoice is the row of LastingRoot.
type RootChoice struct {
	Proposal string `json:"proposal"` // that has asked for the root; another ID asks for another root
}

// RootKeys is the row of LastingRootKeys.
type RootKeys struct {
	Proposal  string `json:"proposal"`  // as in the RootChoice for which the root was made
	Secret    string `json:"secret"`    // the root's private key, PEM
	Root      Bytes  `json:"root"`      // the root's own certificate, DER
	Certified string `json:"certified"` // fingerprint of the last service key that the root has certified
	Service   Bytes  `json:"service"`   // the root's certificate for that key, DER
}
