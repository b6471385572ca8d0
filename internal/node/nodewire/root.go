package nodewire

import "synod/receipt"

// Root is the response to GET /node/root.
type Root struct {
	Proof receipt.ConsistencyProof `json:"proof,omitzero"` // only with since, if the root is at least that large
	Root  *receipt.SignedRoot      `json:"root"`
}

// Consistency is the response to GET /node/consistency.
type Consistency struct {
	Proof receipt.ConsistencyProof `json:"proof"`
	// Earlier has the concatenated roots of the sizes before from, the largest first. It may have fewer than the
	// caller has asked for, and nothing proves them. Nodes up to 0.4.0 show none.
	Earlier []byte `json:"earlier,omitempty"`
}
