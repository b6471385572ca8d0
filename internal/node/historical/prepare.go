package historical

import (
	"context"

	"synod"
)

// NoteIndex says that an application has a key index. See prepareSignatures.
func (h *History) NoteIndex() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.indexed = true
}

// prepareSignatures remembers the large signatures that were committed after a transaction, and returns where
// the next call goes on. A scanner does the same for earlier ones.
//
// An index leads to entries all over the ledger, and the first read under a large signature costs up to 15 times
// as much as the next. A node without an index does not spend the memory. This adds no trust: a remembered
// signature is still confirmed whenever it is used.
func (h *History) prepareSignatures(ctx context.Context, after synod.SeqNo) synod.SeqNo {
	h.mu.Lock()
	indexed := len(h.all) > 0 || h.indexed
	h.mu.Unlock()
	if !indexed {
		return after
	}
	committed := h.cfg.Committed().SeqNo
	for after < committed && ctx.Err() == nil {
		next, ok := h.cfg.SignatureAfter(after)
		if !ok {
			return committed // these entries came with a snapshot
		}
		if next-after >= manyLeaves {
			_, _ = h.signedAfter(next - 1) // a request that needs it gets the error
		}
		after = next
	}
	return after
}
