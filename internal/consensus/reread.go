package consensus

import (
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// reread reads applied entries from the ledger files, for a node that catches up. The disk may
// have changed them, so each must have the leaf that the service has signed. Its own tag would
// not be enough: it does not cover the flags in the header. After an error, at is the entry
// that could not be read or verified.
func (r *Replica) reread(s span) (entries []*pb.Entry, at synod.SeqNo, err error) {
	raw, err := r.cfg.Log.Read(s.from, s.to, s.bytesMax)
	if err != nil {
		return nil, s.from, err
	}
	entries, placed := make([]*pb.Entry, len(raw)), make([]placedEntry, len(raw))
	var signature *ledger.Entry // the next one, once it is verified
	e := &ledger.Entry{}        // one for all: garbage makes the collector read the whole state
	for i, b := range slices.Backward(raw) {
		err := e.Parse(b)
		if at = s.from + synod.SeqNo(i); err != nil { //nolint:gosec // an index is not negative
			return nil, at, r.inFile(at, err)
		}
		leaf, ok := r.knownLeaf(at)
		if !ok && signature == nil {
			var failed synod.SeqNo
			if signature, failed, err = r.rereadSignature(at); err != nil {
				return nil, failed, err
			}
		}
		if !ok {
			if leaf, err = r.signedLeaf(signature, at); err != nil {
				return nil, at, r.inFile(at, err)
			}
		}
		if e.Leaf() != leaf {
			return nil, at, r.inFile(at, errors.New("it differs from the entry that the service has signed"))
		}
		if e.IsSignature() {
			signature = new(*e)
		}
		entries[i] = placed[i].set(r.store.kindOf(e), uint64(e.TxID.View), uint64(at), b)
	}
	return entries, 0, nil
}

// span is a request for the entries from..to, or fewer if they exceed bytesMax.
type span struct {
	from, to synod.SeqNo
	bytesMax int
}

// knownLeaf returns the leaf of an entry, if it is in memory.
func (r *Replica) knownLeaf(seqno synod.SeqNo) (merkle.Hash, bool) {
	if r.oldLeaves != nil {
		if leaf, err := r.oldLeaves.Leaf(uint64(seqno)); err == nil {
			return leaf, true
		}
	}
	leaf, err := r.cfg.Machine.Tree.Leaf(seqno)
	return leaf, err == nil
}

// rereadSignature returns the first signature after an entry. Its tag proves its tree, and its
// view that no later leader has replaced it. While a service is being recovered, the secrets for
// the tags of earlier services are unknown: their files are then only compared with themselves.
func (r *Replica) rereadSignature(seqno synod.SeqNo) (signature *ledger.Entry, at synod.SeqNo, err error) {
	at, ok := r.SignatureAfter(seqno)
	if !ok {
		at = seqno + 1
	}
	for ; ; at++ {
		raw, err := r.store.entry(at)
		if err != nil {
			return nil, at, err
		}
		e, err := ledger.ParseEntry(raw)
		if err != nil {
			return nil, at, r.inFile(at, err)
		}
		if !e.IsSignature() {
			continue
		}
		var opened apply.Opened
		if r.cfg.Machine.Open(&opened, raw); opened.Err() != nil {
			return nil, at, r.inFile(at, opened.Err())
		}
		if view, _ := r.ViewOf(at); view != e.TxID.View {
			return nil, at, r.inFile(at, fmt.Errorf("it has view %d, want %d", e.TxID.View, view))
		}
		return e, at, nil
	}
}

// signedLeaf returns the leaf of an entry from the tree in a verified signature. That tree has
// all leaves since the signature before. It stays in memory, because it can cover many messages.
func (r *Replica) signedLeaf(signature *ledger.Entry, seqno synod.SeqNo) (merkle.Hash, error) {
	maps, err := kv.DecodeDomain(signature.PublicMaps, true)
	if err != nil {
		return merkle.Hash{}, fmt.Errorf("signature %s: %w", signature.TxID, err)
	}
	for _, m := range maps {
		if m.Name != tables.Tree || len(m.Writes) != 1 {
			continue
		}
		leaves, err := merkle.Deserialise(m.Writes[0].Value)
		if err != nil {
			return merkle.Hash{}, fmt.Errorf("signature %s: %w", signature.TxID, err)
		}
		// A former node can put its tag on an old signature. That must not vouch for entries after the rekey.
		if last := leaves.MaxIndex(); last+1 != uint64(signature.TxID.SeqNo) {
			return merkle.Hash{}, fmt.Errorf("signature %s: its tree ends at %d, want the entry before it", signature.TxID, last)
		}
		r.oldLeaves = leaves
		return leaves.Leaf(uint64(seqno))
	}
	return merkle.Hash{}, fmt.Errorf("signature %s has no serialised tree", signature.TxID)
}

// inFile adds the entry and its file to an error.
func (r *Replica) inFile(seqno synod.SeqNo, err error) error {
	return fmt.Errorf("%s: entry %d: %w", r.cfg.Log.Path(seqno), seqno, err)
}
