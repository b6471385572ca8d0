package historical

import (
	"errors"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/receipt"
)

// laterReceipt returns the JSON receipt of a transaction that only an earlier identity of the service
// has signed, and no node. The tree continues over recoveries, so every later signature covers the
// transaction too. The receipt uses the first one of the present service.
func (h *History) laterReceipt(s *state) (*receipt.Receipt, error) {
	info, _, err := h.serviceNow()
	if err != nil {
		return nil, err
	}
	begin := info.CurrentServiceCreateTxID
	if begin == nil || begin.SeqNo <= s.id.SeqNo {
		return nil, errors.New("no node has signed it")
	}
	sig, err := h.signedAfter(begin.SeqNo)
	for err == nil && !sig.coseOnly() && sig.record.Cert == "" {
		sig, err = h.signedAfter(sig.id.SeqNo)
	}
	if sig, err = h.confirmed(sig, err); err != nil {
		return nil, err
	}
	path, err := h.longPath(s.id.SeqNo, sig.id.SeqNo-1, h.hashesOf(sig))
	if err != nil {
		return nil, err
	}
	if path.Root(s.leaf) != sig.root {
		return nil, h.notBelieved(s.id.SeqNo, errors.New("it does not match the signatures of the present service"))
	}
	byNode, err := h.nodeSignature(sig.verifiedSignature)
	if err != nil {
		return nil, err
	}
	return receipt.New(byNode, s.components, path), nil
}

// longPath returns the path of an entry in the tree over 0..last. It needs one signature for each level at
// most, not the leaves in between: the first signature after a subtree has its hash. The caller compares
// the root with one that it trusts.
func (h *History) longPath(seqno, last synod.SeqNo, have ...hashes) (merkle.Path, error) {
	own, err := h.hashesAfter(seqno) // it has all siblings to the left
	if err != nil {
		return nil, err
	}
	have = append(have, own)
	return merkle.ProvePath(merkle.Subtree{Index: uint64(seqno)}, uint64(last)+1, func(want merkle.Subtree) (merkle.Hash, error) {
		if h.cfg.Tree != nil {
			if hash, ok := h.cfg.Tree.Subtree(want); ok {
				return hash, nil
			}
		}
		for _, from := range have {
			if hash, ok, err := from(want); ok || err != nil {
				return hash, err
			}
		}
		end := synod.SeqNo(want.Last())
		from, err := h.hashesAfter(end)
		if err != nil {
			return merkle.Hash{}, err
		}
		have = append(have, from)
		hash, ok, err := from(want)
		if !ok && err == nil {
			err = h.notBelieved(end, errors.New("the signature after it does not cover it"))
		}
		return hash, err
	})
}

// hashes returns the hash of a subtree, if the tree of one signature has it.
type hashes func(merkle.Subtree) (hash merkle.Hash, ok bool, err error)

// smallSignature is the size in bytes up to which it costs less to hash a signature's tree again than to
// verify and remember the signature.
const smallSignature = 8 << 10

// hashesAfter returns the hashes in the first signature after an entry. Nothing may have authenticated them.
func (h *History) hashesAfter(seqno synod.SeqNo) (hashes, error) {
	if known := h.signatures.after(seqno); known != nil && known.covers(seqno) {
		return h.hashesOf(h.reread(known)), nil
	}
	e, err := h.signatureEntryAfter(seqno)
	if err != nil {
		return nil, err
	}
	if len(e.Raw) > smallSignature {
		sig, err := h.signedIn(e)
		return h.hashesOf(sig), err
	}
	tree, err := decodeTree(e)
	if err != nil {
		return nil, h.notBelieved(e.TxID.SeqNo, err)
	}
	return func(want merkle.Subtree) (merkle.Hash, bool, error) {
		hash, ok := tree.Subtree(want)
		return hash, ok, nil
	}, nil
}

func (h *History) hashesOf(sig *signed) hashes {
	return func(want merkle.Subtree) (merkle.Hash, bool, error) {
		hash, ok, err := sig.tree.Subtree(want)
		if errors.Is(err, merkle.ErrOtherTree) {
			h.signatures.clear() // the file may be the true one, and the remembered signature forged
			err = h.notBelieved(sig.id.SeqNo, err)
		}
		return hash, ok, err
	}
}
