package receipt

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"time"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/merkle"
)

// COSEReceipt is a receipt in COSE format. It has the service's signature over the Merkle
// root, and proofs that transactions are in the tree.
type COSEReceipt struct {
	SignatureTxID synod.TxID // ID of the signature transaction
	KID           string     // hex SHA-256 of the signing key's DER
	IssuedAt      time.Time  // time of the service's clock, in whole seconds
	Issuer        string
	Subject       string
	Proofs        []COSEProof // at least one; usually one

	message *cose.Message
}

// COSEProof is the proof for one transaction.
type COSEProof struct {
	LeafComponents
	Path []Step // from the leaf to the root
}

// ParseCOSE reads a COSE receipt. It accepts only one encoding of each value; see package
// cose. It refuses what Verify cannot check: proofs of an unknown type, countersignatures and
// ML-DSA. Consistency proofs must lead to the root of the inclusion proof; they are not compared
// with any older root. It ignores other unprotected headers: CCF's profile allows them, and
// nobody has signed them. Errors wrap ErrMalformed.
func ParseCOSE(b []byte) (*COSEReceipt, error) {
	if len(b) > sizeMax {
		return nil, malformed("%d bytes, more than %d", len(b), sizeMax)
	}
	sig, m, err := cose.ParseLedgerSignature(b)
	if err != nil {
		return nil, malformed("%w", err)
	}
	proofs, err := m.InclusionProofs()
	if err != nil {
		return nil, malformed("%w", err)
	}
	r := &COSEReceipt{
		SignatureTxID: sig.TxID, KID: sig.KID, IssuedAt: time.Unix(sig.IssuedAt, 0).UTC(),
		Issuer: sig.Issuer, Subject: sig.Subject, message: m,
	}
	for _, p := range proofs {
		leaf := LeafComponents{WriteSetDigest: p.WriteSetDigest, CommitEvidence: p.CommitEvidence, ClaimsDigest: p.ClaimsDigest}
		if _, err := leaf.TxID(); err != nil {
			return nil, err
		}
		r.Proofs = append(r.Proofs, COSEProof{LeafComponents: leaf, Path: p.Path})
	}
	return r, nil
}

// Verify checks the receipt. Every proof must lead to the signed root. The signing key must
// belong to the trusted service. It can also belong to an older identity of the service, if
// o.Endorsements prove this and the transaction is from the time of that identity. Values
// that o expects must match. The Result describes the first proof.
func (r *COSEReceipt) Verify(o Options) (Result, error) {
	key, err := r.endorsed(o)
	if err := o.done(CheckService, err); err != nil {
		return Result{}, err
	}
	if err := o.done(CheckSignature, r.checkSignature(key)); err != nil {
		return Result{}, err
	}
	res := Result{
		Root: r.root(0), SignatureTxID: r.SignatureTxID,
		IssuedAt: r.IssuedAt, Issuer: r.Issuer, Subject: r.Subject,
	}
	for _, p := range r.Proofs {
		if o.Claims != nil && !equal(*o.Claims, p.ClaimsDigest) {
			return Result{}, o.done(CheckExpected, ErrClaimsMismatch)
		}
	}
	first := r.Proofs[0]
	res.TxID, _ = first.TxID()
	res.WriteSetDigest, res.ClaimsDigest = first.WriteSetDigest, first.ClaimsDigest
	return res, o.check(res)
}

func (r *COSEReceipt) checkSignature(key *ecdsa.PublicKey) error {
	for i := range r.Proofs {
		root := r.root(i)
		if err := r.message.Verify(key, root[:]); err != nil {
			return fmt.Errorf("%w: %w", ErrBadSignature, err)
		}
	}
	return nil
}

// endorsed returns the key that must have signed the receipt. It belongs to the trusted
// service, or to an older identity according to the Options' endorsements. All transactions
// must be from the time of that identity.
func (r *COSEReceipt) endorsed(o Options) (*ecdsa.PublicKey, error) {
	key, epoch, err := r.signer(o)
	if err != nil || epoch == nil {
		return key, err
	}
	if !epoch.Contains(r.SignatureTxID) {
		return nil, fmt.Errorf("%w: signature %s is outside the range of the endorsed key", ErrWrongService, r.SignatureTxID)
	}
	for _, p := range r.Proofs {
		id, err := p.TxID()
		if err != nil {
			return nil, err
		}
		if !epoch.Contains(id) {
			return nil, fmt.Errorf("%w: %s is outside the range of the endorsed key", ErrWrongService, id)
		}
	}
	return key, nil
}

func (r *COSEReceipt) root(i int) [32]byte {
	return merkle.Path(r.Proofs[i].Path).Root(r.Proofs[i].Digest())
}

// signer follows the endorsements from the trusted key to the key that must have signed the
// receipt. Without endorsements, the epoch is nil, and the current key must have signed.
func (r *COSEReceipt) signer(o Options) (*ecdsa.PublicKey, *cose.Epoch, error) {
	cert, err := o.trusted()
	if err != nil {
		return nil, nil, err
	}
	key := cert.PublicKey.(*ecdsa.PublicKey) // trusted has checked
	spki := cert.RawSubjectPublicKeyInfo
	epochs, err := cose.FollowEndorsements(key, o.Endorsements)
	if errors.Is(err, cose.ErrNotEndorsed) {
		return nil, nil, fmt.Errorf("%w: %w", ErrWrongService, err)
	}
	if err != nil {
		return nil, nil, malformed("%w", err)
	}
	var last *cose.Epoch
	if len(epochs) > 0 {
		last = &epochs[len(epochs)-1]
		key, spki = last.Key, last.KeyDER
	}
	kid := sha256.Sum256(spki)
	if hex.EncodeToString(kid[:]) != r.KID {
		return nil, nil, fmt.Errorf("%w: signed with key %.8q…, not %.4x…", ErrWrongService, r.KID, kid)
	}
	return key, last, nil
}
