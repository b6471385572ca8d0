package receipt

import (
	"crypto/sha256"
	"errors"
	"strings"

	"synod"
	"synod/internal/crypto/merkle"
)

// The faults of a receipt, a signed root or a proof. Every error of this package wraps exactly one of them.
var (
	ErrMalformed        = errors.New("receipt: malformed")
	ErrBadSignature     = errors.New("receipt: the signature does not match the root")
	ErrWrongNode        = errors.New("receipt: the certificate does not belong to the node that signed")
	ErrWrongService     = errors.New("receipt: not signed on behalf of the trusted service")
	ErrNoCertificate    = errors.New("receipt: the signing node's certificate is unknown")
	ErrClaimsMismatch   = errors.New("receipt: the claims differ from the expected ones")
	ErrWriteSetMismatch = errors.New("receipt: the transaction's content differs from the expected one")
	ErrTxIDMismatch     = errors.New("receipt: the transaction ID differs from the expected one")
	ErrTrust            = errors.New("receipt: invalid service certificate")
	ErrBadProof         = errors.New("receipt: invalid consistency proof")
	ErrFork             = errors.New("receipt: two different histories")
	ErrNoFork           = errors.New("receipt: not a fork: both roots belong to one history")
)

// Step is one step of a proof: a sibling's hash and its side.
type Step = merkle.Step

// LeafComponents are the parts of a transaction's leaf in the Merkle tree.
type LeafComponents struct {
	WriteSetDigest [32]byte // SHA-256 of the ledger entry
	CommitEvidence string   // "ce:<view>.<seqno>:<hex>"
	ClaimsDigest   [32]byte // zeros if the application made no claim

	// WithoutClaims reports that the receipt has no claims digest, as in receipts of old
	// services. The leaf is then the hash of the other two parts.
	WithoutClaims bool
}

// Digest returns the hash that is the leaf.
func (l LeafComponents) Digest() [32]byte {
	evidence := sha256.Sum256([]byte(l.CommitEvidence))
	b := make([]byte, 0, 3*sha256.Size)
	b = append(b, l.WriteSetDigest[:]...)
	b = append(b, evidence[:]...)
	if !l.WithoutClaims {
		b = append(b, l.ClaimsDigest[:]...)
	}
	return sha256.Sum256(b)
}

// TxID returns the transaction ID in the commit evidence. The error wraps ErrMalformed.
func (l LeafComponents) TxID() (synod.TxID, error) {
	rest, ok := strings.CutPrefix(l.CommitEvidence, "ce:")
	id, _, ok2 := strings.Cut(rest, ":")
	if !ok || !ok2 {
		return synod.TxID{}, malformed("commit evidence is not ce:<view>.<seqno>:<hex>")
	}
	parsed, err := synod.ParseTxID(id)
	if err != nil {
		return synod.TxID{}, malformed("commit evidence: %w", err)
	}
	return parsed, nil
}

// Receipt is a JSON receipt.
type Receipt struct {
	// Signature is the node's ECDSA signature in DER. The signed message digest is the
	// Merkle root.
	Signature []byte
	NodeID    synod.NodeID // ID of the signing node
	Cert      string       // PEM certificate of the signing node, "" if the receipt has none

	// Leaf is set instead of LeafComponents in two cases. For a signature transaction it is
	// the signed root, and Proof is empty. For transactions of services before 2.0 it is
	// the digest of the write set.
	LeafComponents *LeafComponents
	Leaf           *[32]byte

	Proof []Step // from the leaf to the root

	// ServiceEndorsements are PEM certificates, set after a recovery. They lead from the
	// service identity that endorsed Cert to the current one. Each is signed by the next.
	ServiceEndorsements []string
}

// Signature has the parts of a receipt that come from a signature transaction.
type Signature struct {
	Sig    []byte // DER
	Cert   string // PEM; can be ""
	NodeID synod.NodeID
	Root   [32]byte
}

// New returns the receipt of a transaction, from its leaf and the path to the root that sig
// signs.
func New(sig Signature, leaf LeafComponents, proof []Step) *Receipt {
	return &Receipt{Signature: sig.Sig, NodeID: sig.NodeID, Cert: sig.Cert, LeafComponents: &leaf, Proof: proof}
}

// NewForSignature returns the receipt of a signature transaction.
func NewForSignature(sig Signature) *Receipt {
	return &Receipt{Signature: sig.Sig, NodeID: sig.NodeID, Cert: sig.Cert, Leaf: &sig.Root}
}

// IsSignature reports whether the receipt belongs to a signature transaction. Such a
// receipt proves only the root.
func (r *Receipt) IsSignature() bool { return r.Leaf != nil && len(r.Proof) == 0 }

// Root returns the root that results from the receipt's leaf and proof.
func (r *Receipt) Root() [32]byte {
	var leaf [32]byte
	switch {
	case r.LeafComponents != nil:
		leaf = r.LeafComponents.Digest()
	case r.Leaf != nil:
		leaf = *r.Leaf
	}
	return merkle.Path(r.Proof).Root(leaf)
}
