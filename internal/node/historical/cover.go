package historical

import (
	"errors"
	"fmt"
	"slices"

	"synod"
	"synod/app"
	"synod/internal/crypto/merkle"
	"synod/internal/node/historical/feed"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
)

// changes are the transactions of one read of a feed.
type changes struct {
	states []feed.Transaction
	upTo   synod.SeqNo // the service has no others up to here
}

// fetchChanges reads and verifies the first of the transactions from..to, for a feed. It decrypts
// them only if private is true. It makes no proofs: if a reader asks for one, the entry is read again.
func (h *History) fetchChanges(from, to synod.SeqNo, private bool) (changes, error) {
	r, err := h.remaining(from, to)
	if err != nil {
		return changes{}, err
	}
	entries := toSignature(r.entries) // so that nothing has to be read ahead
	if len(entries) < len(r.entries) {
		r.upTo = entries[len(entries)-1].TxID.SeqNo
	}
	if err := h.cover(entries); err != nil {
		return changes{}, err
	}
	states := make([]feed.Transaction, len(entries))
	for i, e := range entries {
		var s *state
		if private {
			s, err = h.open(e)
		} else {
			s = &state{id: e.TxID, size: stateSize(e)}
			s.maps, err = kv.DecodeDomain(e.PublicMaps, true)
		}
		if err != nil {
			return changes{}, h.notBelieved(e.TxID.SeqNo, err)
		}
		if r.isBelow {
			s.maps = onlyKept(s.maps)
		}
		s.finish(h)
		s.shown = app.NewState(s, func() (*app.Proof, error) {
			full, err := h.readOne(s.id.SeqNo)
			if err != nil {
				return nil, err
			}
			return full.shown.Proof()
		}, s.eachDeleted)
		states[i] = s
	}
	return changes{states, r.upTo}, nil
}

// cover verifies ascending entries, from the last to the first. The tree in a signature has the leaves of the
// entries before it, back to an earlier signature. A leaf is a digest of the whole entry, so that earlier signature
// is then genuine too, with its tree. Only an entry whose leaf is in no such tree needs a confirmed signature.
//
// During a recovery, each signature needs its tag. The new service has signed whatever ledger the host gave it.
func (h *History) cover(entries []*ledger.Entry) error {
	var later *merkle.Tree // of the nearest later signature, which is genuine
	var beyond *signed     // the signature of entries that later lacks
	recovering := h.cfg.Hidden()
	for _, e := range slices.Backward(entries) {
		seqno := e.TxID.SeqNo
		var leaf [32]byte
		var err error
		switch {
		case later != nil && uint64(seqno) >= later.MinIndex() && (!recovering || !e.IsSignature()):
			leaf, err = later.Leaf(uint64(seqno))
		case e.IsSignature():
			if leaf, err = h.confirmedLeaf(e); err != nil {
				return err
			}
		default:
			if beyond == nil || !beyond.covers(seqno) {
				if beyond, err = h.confirmed(h.signedAfter(seqno)); err != nil {
					return err
				}
			}
			leaf, err = beyond.leaf(seqno)
		}
		if err == nil && leaf != e.Leaf() {
			err = errors.New("it does not match the signature after it")
		}
		if err == nil && e.IsSignature() {
			later, err = decodeTree(e)
		}
		if err != nil {
			return h.notBelieved(seqno, err)
		}
	}
	return nil
}

// confirmedLeaf verifies and confirms a signature transaction, and returns its leaf.
func (h *History) confirmedLeaf(e *ledger.Entry) ([32]byte, error) {
	s, err := h.open(e)
	if err != nil {
		return [32]byte{}, h.notBelieved(e.TxID.SeqNo, err)
	}
	_, err = h.confirmed(h.signed(s))
	return s.leaf, err
}

func decodeTree(e *ledger.Entry) (*merkle.Tree, error) {
	serialised, err := treeIn(e)
	if err != nil {
		return nil, err
	}
	tree, err := merkle.Deserialise(serialised)
	if err != nil {
		return nil, fmt.Errorf("its tree: %w", err)
	}
	return tree, nil
}
