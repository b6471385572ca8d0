package check

import (
	"crypto/ecdsa"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/store/ledger"
)

// NewVerifierWithin returns a verifier that starts with the chunk whose first entry is first, without the earlier
// ones. It takes their tree from signature, the first signature in the chunk: if that tree is wrong, the signed roots
// do not match. If signature is nil or has no such tree, no signature will verify.
//
// The verifier does not know the nodes, nor the service before an entry names it. So its checks prove nothing
// until [Check.Attribute] has given them a key.
func NewVerifierWithin(first synod.SeqNo, signature *ledger.Entry) *Verifier {
	v := NewVerifier()
	v.last.SeqNo, v.signed.SeqNo = first-1, first-1
	v.state.partial = true
	if signature == nil {
		return v
	}
	if tree, err := treeUpTo(first-1, signature); err == nil {
		v.tree = tree
	}
	return v
}

// Attribute makes key the service's key of a check that has none, if the signature claims to be by it.
// Run and Vouched then verify that claim.
func (c *Check) Attribute(key *ecdsa.PublicKey) bool {
	if (c.cose != nil && c.coseKeyID != identity.ServiceKID(key)) || (c.cose == nil && !c.nodeEndorsedBy(key)) {
		return false
	}
	c.serviceKey = key
	return true
}
