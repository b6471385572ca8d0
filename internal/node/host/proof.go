package host

import (
	"encoding/json"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/merkle"
	"synod/internal/node/historical"
	"synod/internal/store/ledger"
	"synod/receipt"
)

// Proof returns the proof of a committed transaction. See app.Node.
func (h *Host) Proof(id synod.TxID) (*app.Proof, error) {
	s, err := h.Past.State(id)
	if err != nil {
		if h.Replica.Status(id) == synod.TxPending {
			h.Replica.Interest()
		}
		return nil, err
	}
	return s.Proof()
}

// Receipt returns the JSON receipt of a committed transaction. If proof is nil, the proof
// is read from the ledger.
func (h *Host) Receipt(id synod.TxID, proof *consensus.Proof) ([]byte, error) {
	if proof == nil || proof.Path == nil {
		p, err := h.Proof(id)
		if err != nil {
			return nil, err
		}
		return p.Receipt, nil
	}
	leaf, err := h.leaf(id)
	if err != nil {
		return nil, err
	}
	signed := proof.Signature
	sig := receipt.Signature{Sig: signed.Record.Sig, Cert: signed.Record.Cert, NodeID: signed.Record.Node, Root: signed.Root}
	if signed.COSEOnly {
		if sig, err = h.Past.Countersign(signed.Below, signed.COSE); err != nil {
			return nil, fmt.Errorf("receipt of %s: %w", id, err)
		}
	}
	return json.Marshal(receipt.New(sig, leaf, proof.Path))
}

// COSEReceipt is like Receipt, but returns the COSE receipt.
func (h *Host) COSEReceipt(id synod.TxID, proof *consensus.Proof) ([]byte, error) {
	if proof == nil || proof.Path == nil {
		p, err := h.Proof(id)
		if err != nil {
			return nil, err
		}
		return p.COSEReceipt, nil
	}
	root, path := h.pathOf(id, proof)
	return h.coseReceipt(id, root, path)
}

func (h *Host) leaf(id synod.TxID) (receipt.LeafComponents, error) {
	raw, err := h.Replica.Entry(id.SeqNo)
	if err != nil {
		return receipt.LeafComponents{}, fmt.Errorf("read ledger entry %d: %w", id.SeqNo, err)
	}
	entry, err := ledger.ParseEntry(raw)
	if err != nil {
		return receipt.LeafComponents{}, err
	}
	secret, err := h.Secrets.At(id.SeqNo)
	if err != nil {
		return receipt.LeafComponents{}, fmt.Errorf("receipt of %s: %w", id, err)
	}
	return receipt.LeafComponents{
		WriteSetDigest: entry.WriteSetDigest(),
		CommitEvidence: string(secret.CommitEvidence(nil, id)),
		ClaimsDigest:   entry.Claims,
	}, nil
}

// Proofs returns the COSE receipt of a committed transaction, and the consistency proof between its
// root and the size since. It signs nothing, and leaves out what the Merkle tree in memory does not
// cover. If proof is nil, the receipt is for the newest root.
func (h *Host) Proofs(id synod.TxID, proof *consensus.Proof, since synod.SeqNo) (coseReceipt []byte, consistency [][32]byte, err error) {
	root, path := h.pathOf(id, proof)
	if len(path) == 0 {
		return nil, nil, nil
	}
	coseReceipt, err = h.coseReceipt(id, root, path)
	if err != nil {
		return nil, nil, err
	}
	if size := root.TxID.SeqNo; since <= h.Replica.Committed().SeqNo {
		consistency = h.Tree.Consistency(min(since, size), max(since, size))
	}
	return coseReceipt, consistency, nil
}

// coseReceipt returns the COSE receipt of a transaction, if its entry on disk leads to the root.
func (h *Host) coseReceipt(id synod.TxID, root *receipt.SignedRoot, path merkle.Path) ([]byte, error) {
	leaf, err := h.leaf(id)
	if err != nil {
		return nil, err
	}
	if path.Root(leaf.Digest()) != root.Root {
		h.Past.Suspect(id.SeqNo)
		return nil, fmt.Errorf("%w (entry %d)", historical.ErrNotBelieved, id.SeqNo)
	}
	return cose.Receipt(root.Signature, cose.InclusionProof{
		WriteSetDigest: leaf.WriteSetDigest, CommitEvidence: leaf.CommitEvidence, ClaimsDigest: leaf.ClaimsDigest, Path: path,
	})
}

// pathOf returns the path from a committed transaction to a signed root, or none.
func (h *Host) pathOf(id synod.TxID, proof *consensus.Proof) (*receipt.SignedRoot, merkle.Path) {
	if proof != nil {
		sig := proof.Signature
		return &receipt.SignedRoot{TxID: sig.TxID, Root: sig.Root, Signature: sig.COSE}, proof.Path
	}
	root, err := h.Past.Root()
	if err != nil {
		return nil, nil
	}
	path, _ := h.Tree.Path(id.SeqNo, root.TxID.SeqNo-1) // fails for a flushed leaf
	return root, path
}
