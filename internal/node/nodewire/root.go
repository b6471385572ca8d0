package nodewire

import "synod/receipt"

// Root is the response to GET /node/root.
type Root struct {
	Proof receipt.ConsistencyProof `json:"proof,omitzero"` // only with since, if the root is at least that large
	Root  *receipt.SignedRoot      `json:"root"`
}

// AlsoMax is the largest number of sizes in the parameter also of GET /node/consistency.
const AlsoMax = 64

// Consistency is the response to GET /node/consistency.
type Consistency struct {
	Proof receipt.ConsistencyProof `json:"proof"`
	// Earlier has the concatenated roots of the sizes before from, the largest first. It may have fewer than the
	// caller has asked for, and nothing proves them.
	Earlier []byte `json:"earlier,omitempty"`
	// Also has a proof for each size in the parameter also, in that order. One that the node does not have in memory
	// is empty.
	Also []receipt.ConsistencyProof `json:"also,omitempty"`
}
