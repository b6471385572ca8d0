package historical

import (
	"errors"
	"fmt"

	"synod"
	"synod/app"
)

// confirm checks, on hardware, that the node's own Merkle tree has this leaf for a signature. A tag proves
// too little, even one of the present secret: the host can keep a rekey from this node, and give it a past
// that a former node or member wrote. Indexes and cached states would keep that past after the rekey.
//
// For an old signature, confirm reads one later signature at most for each level of the tree, up to a subtree
// that an earlier call has proved.
func (h *History) confirm(seqno synod.SeqNo, leaf [32]byte) error {
	if !h.cfg.OnHardware() {
		return nil
	}
	ok, err := h.inOwnTree(seqno, leaf)
	if err != nil {
		return fmt.Errorf("confirm entry %d with later signatures: %w", seqno, err)
	}
	if !ok {
		h.signatures.clear() // one of them is forged, and the operator may replace its file
		return h.notBelieved(seqno, errors.New("it does not match this node's Merkle tree"))
	}
	return nil
}

func (h *History) inOwnTree(seqno synod.SeqNo, leaf [32]byte) (bool, error) {
	skipped, err := h.caughtUp()
	if err != nil {
		return false, err
	}
	if own, err := h.cfg.Tree.Leaf(seqno); err == nil {
		return own == leaf, nil
	}
	above, root, known := h.proven.above(skipped, seqno)
	if known && above.Level == 0 {
		return root == leaf, nil
	}
	last := synod.SeqNo(above.Last())
	if !known {
		if last, root, err = h.committedRoot(seqno); err != nil {
			return false, err
		}
	}
	path, err := h.longPath(seqno, last)
	if err != nil {
		return false, err
	}
	if known {
		path = path[:above.Level]
	}
	if path.Root(leaf) != root {
		return false, nil
	}
	h.proven.add(skipped, seqno, last, leaf, path)
	return true, nil
}

// caughtUp returns the snapshot of the last catch-up, once it is committed. Until then, the tree may still be
// one that a former node has fed.
func (h *History) caughtUp() (skipped uint64, err error) {
	for {
		moved := h.cfg.Moved() // read it first, so that no commit is missed
		if skipped = h.skipped.Load(); skipped <= uint64(h.cfg.Committed().SeqNo) {
			return skipped, nil
		}
		select {
		case <-moved:
		case <-h.stopped:
			return 0, app.ErrNotYet
		}
	}
}

// committedRoot returns the root that the newest committed signature has signed, and its last entry, which
// is not before seqno. The tree drops old leaves before their commit is visible, and after a large commit this
// root too. committedRoot then waits for that commit, because an error would end an open feed.
func (h *History) committedRoot(seqno synod.SeqNo) (last synod.SeqNo, root [32]byte, err error) {
	for {
		moved := h.cfg.Moved() // read it first, so that no commit is missed
		last = h.cfg.Committed().SeqNo - 1
		if root, err = h.cfg.Tree.RootAt(last); err == nil && seqno <= last {
			return last, root, nil
		}
		select {
		case <-moved:
		case <-h.stopped:
			return 0, root, app.ErrNotYet
		}
	}
}

// forgetPast drops what was read before a catch-up to the snapshot at upTo. A former node may have
// fed this node until then. The caller holds mu.
func (h *History) forgetPast(upTo synod.SeqNo) {
	h.skipped.Store(uint64(upTo))
	h.dropAll()
}

// dropAll drops all transactions and past states in memory. The caller holds mu.
func (h *History) dropAll() {
	for _, r := range h.requests {
		h.drop(r)
	}
	for _, t := range h.timelines {
		h.dropTimeline(t)
	}
	for key := range h.checkpoints {
		h.dropCheckpoints(key)
	}
}
