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
	path, err := h.longPath(s.id.SeqNo, sig.id.SeqNo-1, sig)
	if err != nil {
		return nil, err
	}
	if path.Root(s.leaf) != sig.root {
		return nil, notBelieved(s.id.SeqNo, errors.New("it does not match the signatures of the present service"))
	}
	byNode, err := h.nodeSignature(sig.seal)
	if err != nil {
		return nil, err
	}
	return receipt.New(byNode, s.components, path), nil
}

// longPath returns the path of an entry in the tree over 0..last. It needs one signature for each level at
// most, not the leaves in between: the first signature after a subtree has its hash. The caller compares
// the root with one that it trusts.
func (h *History) longPath(seqno, last synod.SeqNo, have ...*signed) (merkle.Path, error) {
	own, err := h.signedAfter(seqno) // it has all siblings to the left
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
		for _, sig := range have {
			if hash, ok, err := sig.tree.Subtree(want); ok || err != nil {
				return hash, h.inTreeOf(sig, err)
			}
		}
		end := synod.SeqNo(want.Last())
		sig, err := h.signedAfter(end)
		if err != nil {
			return merkle.Hash{}, err
		}
		have = append(have, sig)
		hash, ok, err := sig.tree.Subtree(want)
		if !ok && err == nil {
			err = notBelieved(end, errors.New("the signature after it does not cover it"))
		}
		return hash, h.inTreeOf(sig, err)
	})
}

// inTreeOf explains an error from the tree of a remembered signature.
func (h *History) inTreeOf(sig *signed, err error) error {
	if !errors.Is(err, merkle.ErrOtherTree) {
		return err
	}
	h.signatures.clear() // the file may be the true one, and the remembered signature forged
	return notBelieved(sig.id.SeqNo, err)
}
