package historical

import (
	"errors"
	"math/bits"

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
	if err != nil {
		return nil, err
	}
	path, err := longPath(uint64(s.id.SeqNo), uint64(sig.id.SeqNo-1), h.edgeAt)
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

// edge is the right edge of a tree: its last leaf, and the path of this leaf. All steps are to
// the left.
type edge struct {
	leaf merkle.Hash
	path merkle.Path
}

// edgeAt returns the edge of the tree over 0..last, from the next signature.
func (h *History) edgeAt(last uint64) (e edge, err error) {
	sig, err := h.signedAfter(synod.SeqNo(last))
	if err != nil {
		return e, err
	}
	sig.mu.Lock()
	defer sig.mu.Unlock()
	if e.leaf, err = sig.tree.Leaf(last); err == nil {
		e.path, err = sig.tree.Path(last, last)
	}
	return e, err
}

// longPath returns the path of leaf i in the tree over 0..last. It needs one edge for each level
// at most, not the leaves in between: the left siblings are on the edge at i, and each right
// sibling is on the edge at its own last leaf.
func longPath(i, last uint64, edgeAt func(last uint64) (edge, error)) (merkle.Path, error) {
	own, err := edgeAt(i)
	if err != nil {
		return nil, err
	}
	var path merkle.Path
	for level := range bits.Len64(last) {
		switch first := (i>>level ^ 1) << level; {
		case first < i:
			path, own.path = append(path, own.path[0]), own.path[1:]
		case first <= last:
			end := min(first+1<<level-1, last)
			e, err := edgeAt(end)
			if err != nil {
				return nil, err
			}
			path = append(path, merkle.Step{Hash: e.path[:bits.OnesCount64(end-first)].Root(e.leaf)})
		}
	}
	return path, nil
}
