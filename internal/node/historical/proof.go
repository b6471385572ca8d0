package historical

import (
	"fmt"

	"synod/app"
	"synod/internal/crypto/cose"
	"synod/receipt"
)

// prove returns the proof of a transaction for readers who trust the current identity of
// the service.
func (h *History) prove(s *state) (*app.Proof, error) {
	proof, err := h.proofOf(s)
	if err != nil {
		return nil, fmt.Errorf("proof of transaction %s: %w", s.id, err)
	}
	return proof, nil
}

func (h *History) proofOf(s *state) (*app.Proof, error) {
	r, err := h.receiptOf(s)
	if err != nil {
		return nil, err
	}
	if r.ServiceEndorsements, err = h.endorsedSince(r.Cert, s.id.SeqNo); err != nil {
		return nil, err
	}
	p := &app.Proof{COSESignature: s.signed.cose}
	if p.Receipt, err = r.MarshalJSON(); err != nil {
		return nil, err
	}
	if p.COSEEndorsements, err = h.COSEEndorsedSince(s.id.SeqNo); err != nil {
		return nil, err
	}
	if s.signature || s.components.CommitEvidence == "" {
		return p, nil
	}
	inclusion := cose.InclusionProof{
		WriteSetDigest: s.components.WriteSetDigest, CommitEvidence: s.components.CommitEvidence,
		ClaimsDigest: s.components.ClaimsDigest, Path: s.path,
	}
	p.MerkleProof = inclusion.Encode()
	if s.signed.cose != nil {
		p.COSEReceipt, err = cose.Receipt(s.signed.cose, inclusion)
	}
	return p, err
}

// receiptOf returns the JSON receipt without endorsements of older identities (CCF:
// src/node/historical_queries_adapter.cpp, describe_receipt_v1).
func (h *History) receiptOf(s *state) (*receipt.Receipt, error) {
	if s.signed.coseOnly() && !h.byPresentService(s.signed) {
		return h.laterReceipt(s)
	}
	sig, err := h.nodeSignature(s.signed)
	if err != nil {
		return nil, err
	}
	if s.signature {
		return receipt.NewForSignature(sig), nil
	}
	r := receipt.New(sig, s.components, s.path)
	if s.components.CommitEvidence == "" { // from a service before 2.0
		r.Leaf, r.LeafComponents = &s.components.WriteSetDigest, nil
	}
	return r, nil
}
