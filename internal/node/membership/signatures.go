package membership

import (
	"context"
	"log/slog"
	"sync/atomic"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Members can choose that only the service signs the ledger. Nodes of release 0.1.0 stop at such
// a signature. So the primary begins only when the service has no such node, and none may join.

// Signer makes the signatures that this node writes as primary.
type Signer struct {
	Log          core.Logger
	Self         synod.NodeID
	Store        *kv.Store
	Replica      *consensus.Replica
	Roster       *core.Roster
	SignedAs     func() (issuer, subject string)
	SignWithKeys func(s custody.Signing, id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error)

	Peers *Peers

	reported atomic.Value // the synod.NodeID in the last warning
}

// Sign makes a signature transaction.
func (s *Signer) Sign(id synod.TxID, root [32]byte, leaves []byte) (*tree.Signature, error) {
	issuer, subject := s.SignedAs()
	return s.SignWithKeys(custody.Signing{NodeCert: s.signingCert, Issuer: issuer, Subject: subject, COSEOnly: s.coseOnly}, id, root, leaves)
}

// coseOnly reports whether the next signature transaction has only the service's signature.
func (s *Signer) coseOnly() bool {
	tx := s.Store.Begin()
	defer tx.Release()
	choice, _ := core.Readable[tables.SignatureChoice](tx, tables.LedgerSignatures, string(tables.UnitKey()))
	if !choice.COSEOnly {
		return false
	}
	if tree.LastIsCOSEOnly(tx) {
		return true
	}
	// Once the choice is committed, the roster has all nodes that were trusted before it.
	if at, _ := tx.VersionOfPreviousWrite(tables.LedgerSignatures, tables.UnitKey()); at > s.Replica.Committed().SeqNo {
		return false
	}
	for _, id := range s.Roster.Following() {
		if id == s.Self || s.Peers.Links.ReadsCOSEOnly(id) {
			continue
		}
		if s.reported.Swap(id) != id {
			s.Log.LogAttrs(context.Background(), slog.LevelWarn,
				"COSE-only signatures cannot begin: a node runs an earlier release, or was never reached. Replace or remove it", slog.String("node", string(id)))
		}
		return false
	}
	return true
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
