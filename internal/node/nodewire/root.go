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
}
