package historical

import (
	"context"
	"errors"
	"fmt"
	"io"

	"synod"
	"synod/internal/store/check"
	"synod/internal/store/ledger"
)

// Suspect asks the node to check the file with an entry, because the entry was not genuine.
func (h *History) Suspect(seqno synod.SeqNo) {
	if h.cfg.Files != nil {
		h.cfg.Files.Suspect(seqno)
	}
}

// VerifyFile compares the committed entries in the file with an entry with what the service has signed. See
// ledger.Log.Inspect for the errors. They have no private data, because only a signature is decrypted.
//
// The tree in a signature has the leaves of the entries before it, back to the previous signature. So
// the signatures form a chain, which ends in the node's memory. VerifyFile checks one file's part of that
// chain. It does not blame this file if another one cannot be read. So its success is a diagnosis, and no
// reason to trust an entry. It calls pace with the size of each entry.
func (h *History) VerifyFile(ctx context.Context, seqno synod.SeqNo, pace func(bytes int)) (ledger.Inspected, error) {
	return h.cfg.Files.Inspect(seqno, h.cfg.Committed(), func(next func() (*ledger.Entry, error)) error {
		var leaves check.Leaves
		var signature *ledger.Entry
		for ctx.Err() == nil {
			e, err := next()
			if errors.Is(err, io.EOF) {
				return h.verifyEnd(signature, leaves.Uncompared)
			}
			if err != nil {
				return err
			}
			if err := leaves.Add(e); err != nil {
				return err
			}
			if e.IsSignature() {
				signature = e
			}
			pace(len(e.Raw))
		}
		return ctx.Err()
	})
}

// verifyEnd checks the last signature of a file, and the entries that no signature in the file covers.
// These include that signature, whose tag does not cover the flags in its header.
func (h *History) verifyEnd(signature *ledger.Entry, unsigned []check.Leaf) error {
	for _, s := range unsigned {
		leaf, err := h.genuineLeaf(s.SeqNo)
		if err == nil && leaf != s.Hash {
			return fmt.Errorf("entry %d differs from the entry that the service has signed", s.SeqNo)
		}
	}
	if signature == nil {
		return nil
	}
	secret, err := h.secretAt(signature.TxID.SeqNo)
	if err != nil {
		return nil //nolint:nilerr // an old secret is in another file
	}
	if _, err := openWith(secret, signature); err != nil {
		return fmt.Errorf("the service did not write the signature at %s", signature.TxID)
	}
	return nil
}

// genuineLeaf returns the leaf of an entry from memory, or else from the next signature.
func (h *History) genuineLeaf(seqno synod.SeqNo) ([32]byte, error) {
	if leaf, err := h.cfg.Tree.Leaf(seqno); err == nil {
		return leaf, nil
	}
	sig, err := h.signedAfter(seqno)
	if err != nil {
		return [32]byte{}, err
	}
	return sig.leaf(seqno)
}
