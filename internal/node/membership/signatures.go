package membership

import (
	"synod"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Signer makes the signatures that this node writes as primary.
type Signer struct {
	Self         synod.NodeID
	Store        *kv.Store
	SignedAs     func() (issuer, subject string)
	SignWithKeys func(s custody.Signing, id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error)

	// Only this node signs in a view that it leads, so SignedAs stays the same until the view ends.
	view            synod.View
	issuer, subject string
}

// Sign makes a signature transaction. One goroutine at a time may call it.
func (s *Signer) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	if id.View != s.view {
		s.view = id.View
		s.issuer, s.subject = s.SignedAs()
	}
	return s.SignWithKeys(custody.Signing{NodeCert: s.signingCert, Issuer: s.issuer, Subject: s.subject, COSEOnly: s.coseOnly}, id, root, leaves)
}

// coseOnly reports whether the next signature transaction has only the service's signature.
func (s *Signer) coseOnly() bool {
	tx := s.Store.Begin()
	defer tx.Release()
	choice, _ := core.Readable[tables.SignatureChoice](tx, tables.LedgerSignatures, string(tables.UnitKey()))
	return choice.COSEOnly
}

// signingCert returns the certificate for signatures. It is the one in the tables that the
// signature covers, even if it is not committed yet. So the first signatures of a service
// have a certificate.
func (s *Signer) signingCert() string {
	tx := s.Store.Begin()
	defer tx.Release()
	pem, _ := tx.Get(tables.NodeEndorsedCertificates, []byte(s.Self))
	return string(pem)
}
