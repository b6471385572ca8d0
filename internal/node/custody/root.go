package custody

import (
	"crypto/x509"
	"fmt"

	"synod/internal/crypto/identity"
	"synod/internal/store/kv"
	"synod/internal/store/successors"
	"synod/internal/store/tables"
)

// A lasting root is a CA whose key is in a private table, so that a recovery restores it. It certifies the service key, for
// TLS clients that can pin only one certificate.

// Root is what a node shows of the lasting root.
type Root struct {
	// Proposal has asked for this root.
	Proposal    string
	Certificate []byte // DER
	// Certified is the fingerprint of the last service key that the root has certified.
	Certified string
	// Service is the root's certificate for this node's service, in DER. It is nil if the root does not certify that service.
	Service []byte
}

// Root returns the committed root, or nil if there is none, or members have voted to replace or end it.
func (g *Gate) Root() *Root {
	tx := g.node.Store.BeginCompacted()
	defer tx.Release()
	choice, isChosen, _ := tables.GetJSON[tables.RootChoice](tx, tables.LastingRoot, tables.UnitKey()) // an unreadable row names no proposal
	if !isChosen {
		return nil
	}
	keys, isMade, err := tables.GetJSON[tables.RootKeys](tx, tables.LastingRootKeys, tables.UnitKey())
	if err != nil || !isMade || keys.Proposal != choice.Proposal {
		return nil
	}
	root := &Root{Proposal: keys.Proposal, Certificate: keys.Root, Certified: keys.Certified}
	if keys.Certified == g.service.KID() {
		root.Service = keys.Service
	}
	return root
}

// KeepRoot makes, replaces or deletes the root as members have voted, and lets it certify the key of a recovery that
// they have signed. tx must have the private tables.
func (g *Gate) KeepRoot(tx *kv.Tx) error {
	choice, isChosen, _ := tables.GetJSON[tables.RootChoice](tx, tables.LastingRoot, tables.UnitKey()) // as in Root
	keys, isMade, err := tables.GetJSON[tables.RootKeys](tx, tables.LastingRootKeys, tables.UnitKey())
	isCurrent := err == nil && isMade && keys.Proposal == choice.Proposal
	switch {
	case !isChosen && isMade:
		tx.Delete(tables.LastingRootKeys, tables.UnitKey())
		return nil
	case !isChosen, isCurrent && keys.Certified == g.service.KID(), !g.mayUseRoot(tx):
		return nil
	case isCurrent:
		return g.certifySuccessor(tx, keys)
	}
	keys, err = g.newRoot(choice.Proposal)
	if err != nil {
		return fmt.Errorf("make the lasting root: %w", err)
	}
	return g.certifyService(tx, keys)
}

// mayUseRoot is false while the root has to wait.
func (g *Gate) mayUseRoot(tx *kv.Tx) bool {
	return isOpen(tx) && g.proven() == nil && !hasFormerReader(tx)
}

// hasFormerReader reports whether the next entry could be read by a node that members have retired, or under rules that
// they have replaced. One proposal may retire a compromised node, and replace the root.
func hasFormerReader(tx *kv.Tx) bool {
	isLeaving := false
	err := tables.EachJSON(tx, tables.Nodes, func(_ string, info tables.NodeInfo) bool {
		isLeaving = info.Status == tables.NodeRetired && !info.RetiredCommitted
		return !isLeaving
	})
	return err != nil || isLeaving || tx.Has(tables.RekeyDue, tables.UnitKey())
}

func (g *Gate) newRoot(proposal string) (tables.RootKeys, error) {
	keys := tables.RootKeys{Proposal: proposal}
	key, err := identity.NewKey(g.curve)
	if err != nil {
		return keys, err
	}
	keys.Secret, err = identity.KeyPEM(key)
	if err != nil {
		return keys, err
	}
	keys.Root, err = identity.NewRoot(key)
	return keys, err
}

// certifySuccessor waits for the signatures that a trust file demands. The opening would not do: members also open a
// copy for tests, and an operator may open one alone. Nor would the absence of a copy's mark, which any one member can write.
func (g *Gate) certifySuccessor(tx *kv.Tx, keys tables.RootKeys) error {
	signed, err := successors.ByMembers(tx)
	if err != nil || !signed.Lead(keys.Certified, g.service.KID()) {
		return err
	}
	return g.certifyService(tx, keys)
}

func (g *Gate) certifyService(tx *kv.Tx, keys tables.RootKeys) error {
	key, err := identity.ParseKeyPEM([]byte(keys.Secret))
	if err != nil {
		return fmt.Errorf("read the key of the lasting root: %w", err)
	}
	root, err := x509.ParseCertificate(keys.Root)
	if err != nil {
		return fmt.Errorf("read the lasting root: %w", err)
	}
	keys.Certified = g.service.KID()
	keys.Service, err = identity.CertifyService(g.service.Certificate(), key, root)
	if err != nil {
		return err
	}
	return tables.PutJSON(tx, tables.LastingRootKeys, tables.UnitKey(), keys)
}
