package client

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/receipt"
)

// Receipt proves that a transaction is in the history that the client knows.
type Receipt struct {
	TxID synod.TxID
	// Bytes is the receipt, to keep. Package receipt verifies it with the present service
	// certificate. It is COSE, unless JSON is set.
	Bytes []byte
	// JSON is set for a transaction from before a recovery, because a JSON receipt includes the
	// endorsements of the earlier identity.
	JSON         bool
	ClaimsDigest [32]byte            // zeros if the application made no claim
	Root         *receipt.SignedRoot // of a COSE receipt
}

// Receipt fetches and verifies the receipt of a committed transaction, also one from before a
// recovery. Of the options, only ExpectClaims and ExpectClaimsDigest apply. A signature
// transaction has no such receipt.
func (s *Service) Receipt(ctx context.Context, id synod.TxID, opts ...CallOption) (*Receipt, error) {
	o := newCallOptions(opts)
	if o.err != nil {
		return nil, o.err
	}
	var proven *Receipt
	err := s.persistWatched(ctx, func(ctx context.Context, l link) (err error) {
		proven, err = s.prove(ctx, l, &Response{TxID: id}, 0, o.claims)
		return err
	})
	if err != nil {
		return nil, err
	}
	return proven, s.save()
}

// prove verifies the receipt of a response's transaction, and keeps its root. It fetches what the
// headers lack. since is the size that the request has named.
func (s *Service) prove(ctx context.Context, l link, resp *Response, since synod.SeqNo, claims *[32]byte) (*Receipt, error) {
	id := resp.TxID
	raw, err := base64.StdEncoding.DecodeString(resp.Header.Get(headerCOSEReceipt))
	if err != nil {
		return nil, &ReceiptError{id, fmt.Errorf("%w: %w", receipt.ErrMalformed, err)}
	}
	if len(raw) == 0 {
		if raw, err = l.fetch(ctx, Request{Path: "/node/receipt/cose?transaction_id=" + id.String()}); err != nil {
			return nil, err
		}
	}
	leaf, root, err := openReceipt(raw, id)
	if err == nil {
		err = l.id.verify(root)
	}
	proven := &Receipt{TxID: id, Bytes: raw, ClaimsDigest: leaf.ClaimsDigest, Root: cloneRoot(root)}
	switch {
	case errors.Is(err, errEarlierKey):
		proven.JSON, proven.Root = true, nil
		proven.Bytes, err = s.proveEarlier(ctx, l, id, leaf, root)
	case err != nil:
		err = &ReceiptError{id, err}
	default:
		err = s.extendTogether(ctx, l, offer{root, since, headerProof(resp)})
	}
	if err != nil {
		return nil, err
	}
	if claims != nil && *claims != leaf.ClaimsDigest {
		return nil, &ReceiptError{id, receipt.ErrClaimsMismatch}
	}
	return proven, nil
}

// openReceipt returns the leaf of a transaction's COSE receipt, and the root that it leads to. The
// receipt is valid if the root's signature is.
func openReceipt(raw []byte, id synod.TxID) (leaf receipt.LeafComponents, root *receipt.SignedRoot, err error) {
	r, err := receipt.ParseCOSE(raw)
	if err != nil {
		return leaf, nil, err
	}
	if len(r.Proofs) != 1 {
		return leaf, nil, fmt.Errorf("%w: %d proofs for one transaction", receipt.ErrMalformed, len(r.Proofs))
	}
	leaf = r.Proofs[0].LeafComponents
	if got, _ := leaf.TxID(); got != id { // ParseCOSE has checked the form
		return leaf, nil, fmt.Errorf("%w: it is for %s", receipt.ErrTxIDMismatch, got)
	}
	return leaf, r.SignedRoot(), nil
}

// headerProof returns the consistency proof in a response, or nil if there is none to be read.
func headerProof(resp *Response) (proof receipt.ConsistencyProof) {
	raw, err := base64.StdEncoding.DecodeString(resp.Header.Get(headerConsistency))
	if err != nil || len(raw)%sha256.Size != 0 {
		return nil
	}
	for hash := range slices.Chunk(raw, sha256.Size) {
		proof = append(proof, [sha256.Size]byte(hash))
	}
	return proof
}

// proveEarlier checks a leaf whose root an earlier identity has signed, and returns its JSON
// receipt. That key may have signed what the recovery has lost, so the signature counts for
// nothing: the known root must extend this one.
func (s *Service) proveEarlier(ctx context.Context, l link, id synod.TxID, leaf receipt.LeafComponents, root *receipt.SignedRoot) ([]byte, error) {
	known := s.known.Load().root
	if root.TxID.SeqNo >= known.TxID.SeqNo {
		return nil, &ReceiptError{id, errEarlierKey}
	}
	proof, err := l.consistency(ctx, root, known)
	if is[*ConnectionError](err) {
		return nil, err
	}
	if err == nil {
		err = receipt.Consistent(root, known, proof)
	}
	if err != nil {
		return nil, &ReceiptError{id, err}
	}
	text, err := l.fetch(ctx, Request{Path: "/node/receipt?transaction_id=" + id.String()})
	if err != nil {
		return nil, err
	}
	r, err := receipt.Parse(text)
	if err == nil {
		_, err = r.Verify(receipt.Options{ServiceCert: l.id.pem, TxID: id, WriteSetDigest: &leaf.WriteSetDigest, Claims: &leaf.ClaimsDigest})
	}
	if err != nil {
		return nil, &ReceiptError{id, err}
	}
	return text, nil
}
