package historical

import (
	"errors"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/crypto/merkle"
	"synod/internal/node/historical/feed"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tree"
)

// source is a History as a feed.Source and a roots.Source. These methods are not for other callers.
type source struct{ *History }

func (h source) Committed() synod.TxID             { return h.cfg.Committed() }
func (h source) Moved() <-chan struct{}            { return h.cfg.Moved() }
func (h source) IDOf(seqno synod.SeqNo) synod.TxID { return h.upTo(seqno) }
func (h source) Store() *kv.Store                  { return h.cfg.Store }
func (h source) Tree() *tree.Tree                  { return h.cfg.Tree }

func (h source) Refuse(maps []string, next synod.SeqNo) error { return h.refuseFeed(maps, next) }

func (h source) NotBelieved(seqno synod.SeqNo, err error) error { return h.notBelieved(seqno, err) }

func (h source) Mismatch(from synod.SeqNo) error {
	h.Suspect(from)
	return fmt.Errorf("%w (the signatures from entry %d on do not match this node's Merkle tree)", ErrNotBelieved, from)
}

func (h source) ByPresentService(envelope []byte) bool {
	return h.byPresentService(&verifiedSignature{cose: envelope})
}

func (h source) TreeAfter(seqno synod.SeqNo) (*merkle.Tree, error) {
	e, err := h.signatureEntryAfter(seqno)
	if err != nil {
		return nil, err
	}
	found, err := decodeTree(e)
	if err != nil {
		return nil, h.notBelieved(e.TxID.SeqNo, err)
	}
	return found, nil
}

func (h source) Read(from, to synod.SeqNo, private bool) ([]feed.Transaction, synod.SeqNo, error) {
	read, err := h.fetchChanges(from, to, private)
	fault, isOfFile := errors.AsType[*FileError](h.explain(err))
	if isOfFile && fault.file.Start > from && fault.file.Start <= to { // the transactions before that file come first
		read, err = h.fetchChanges(from, fault.file.Start-1, private)
	}
	return read.states, read.upTo, err
}

func (h source) PlaceOf(seqno synod.SeqNo) (*nodewire.LedgerPlace, error) {
	if seqno == 0 {
		return nil, nil //nolint:nilnil // the beginning of the ledger has no entry
	}
	entries, err := h.entries(seqno, seqno)
	if isPruned(err) && seqno <= h.horizon() {
		return &nodewire.LedgerPlace{TxID: h.upTo(seqno), WriteSetDigest: []byte{}}, nil
	}
	if err != nil {
		return nil, h.explain(err)
	}
	digest := entries[0].WriteSetDigest()
	return &nodewire.LedgerPlace{TxID: entries[0].TxID, WriteSetDigest: digest[:]}, nil
}

func (s *state) Shown() *app.State { return s.shown }
func (s *state) Bytes() int64      { return s.size }

func (s *state) Wrote(mapName string) bool {
	m := s.find(mapName)
	return len(m.Writes)+len(m.Removes) > 0
}
