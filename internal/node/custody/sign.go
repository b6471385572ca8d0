package custody

import (
	"time"

	"synod"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/tree"
)

// Signing has the public values of a signature transaction; see tree.Signer.
type Signing struct {
	NodeCert        func() string
	Issuer, Subject string
	COSEOnly        func() bool
}

// Sign makes a signature transaction over the replica's own tree. A leader's first entry is a
// signature, so an unproven node cannot lead. Otherwise it would put the newest secret's tag on
// forged tables.
func (g *Gate) Sign(s Signing, id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	if err := g.Authenticated(); err != nil {
		return nil, err
	}
	signer := tree.Signer{
		NodeID: g.id, NodeKey: g.nodeKey, NodeCert: s.NodeCert, ServiceKey: g.serviceKey, ServiceKID: g.service.KID(),
		Issuer: s.Issuer, Subject: s.Subject, Now: time.Now, COSEOnly: s.COSEOnly,
	}
	return signer.Sign(id, root, leaves)
}

// SignRoot signs a root with the node's key, for a receipt. It hashes the root's children itself:
// whoever can choose the digest can pass for this node in TLS.
func (g *Gate) SignRoot(root merkle.Children) ([]byte, error) {
	if err := g.Authenticated(); err != nil {
		return nil, err
	}
	return identity.SignDigest(g.nodeKey, root.Root())
}
