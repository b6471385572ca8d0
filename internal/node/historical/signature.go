package historical

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// verifiedSignature has the signed data of a verified signature transaction. It never changes.
type verifiedSignature struct {
	id     synod.TxID
	own    [32]byte               // leaf of this transaction
	record tables.SignatureRecord // zero if only the service signed
	root   [32]byte
	below  merkle.Children
	cose   []byte // nil in ledgers from before COSE signatures
}

// outlined is a verifiedSignature with the outline of its Merkle tree. States do not keep the outline.
// It never changes.
type outlined struct {
	*verifiedSignature
	outline *merkle.Outline
	min     synod.SeqNo // first leaf of the tree
	treeAt  int64       // offset of the serialised tree in the entry
}

// covers reports whether the tree still has the leaf of an entry.
func (s *outlined) covers(seqno synod.SeqNo) bool { return seqno >= s.min && seqno < s.id.SeqNo }

// leaves returns the number of leaves in the tree.
func (s *outlined) leaves() uint64 { return uint64(s.id.SeqNo - s.min) }

// signed is a verifiedSignature with its whole Merkle tree. It belongs to one goroutine.
type signed struct {
	*outlined
	tree *merkle.Filled
}

// path returns the path from an entry's leaf to the signed root. It fails if the leaf
// differs from the signed one.
func (s *signed) path(seqno synod.SeqNo, leaf [32]byte) (merkle.Path, error) {
	path, err := s.tree.Path(uint64(seqno))
	if err != nil {
		return nil, err
	}
	if path.Root(leaf) != s.root {
		return nil, fmt.Errorf("it does not match the signature at %s", s.id)
	}
	return path, nil
}

// leaf returns one of the signed leaves.
func (s *signed) leaf(seqno synod.SeqNo) ([32]byte, error) { return s.tree.Leaf(uint64(seqno)) }

// signed decodes and verifies a signature transaction, unless this was already done.
func (h *History) signed(s *state) (*signed, error) {
	serialised, _ := s.Get(tables.Tree, tables.UnitKey())
	sig := h.signatures.after(s.id.SeqNo - 1)
	if sig == nil || sig.own != s.leaf {
		var err error
		if sig, err = readSigned(s, serialised); err != nil {
			return nil, h.notBelieved(s.id.SeqNo, err)
		}
		h.signatures.put(sig)
	}
	return &signed{sig, sig.outline.Fill(merkle.SourceOf(serialised))}, nil
}

// readSigned decodes a signature transaction whose tag is right.
//
// It does not verify the node's signature, which would cost more than all else in a receipt. The tag
// covers each byte of it, and whoever can forge the tag can also put in a certificate and a signature
// of their own. Against them, see confirm.
func readSigned(s *state, serialised []byte) (*outlined, error) {
	tree, err := merkle.Deserialise(serialised)
	if err != nil {
		return nil, fmt.Errorf("its tree: %w", err)
	}
	const treeStart = 48 // bytes of the header and the first leaf, which every tree has
	treeAt := int64(bytes.Index(s.raw, serialised[:treeStart]))
	sig := &outlined{&verifiedSignature{id: s.id, own: s.leaf, root: tree.Root()}, tree.Outline(), synod.SeqNo(tree.MinIndex()), treeAt}
	for table, row := range map[string]any{tables.Signatures: &sig.record, tables.COSESignatures: &sig.cose} {
		if value, ok := s.Get(table, tables.UnitKey()); ok {
			if err := json.Unmarshal(value, row); err != nil {
				return nil, fmt.Errorf("table %s: %w", table, err)
			}
		}
	}
	var ok bool
	switch sig.below, ok = tree.Children(); {
	case !ok:
		return nil, errors.New("its Merkle tree has no entry")
	case synod.SeqNo(tree.MaxIndex())+1 != s.id.SeqNo:
		return nil, errors.New("its Merkle tree does not end at the entry before it")
	case sig.coseOnly():
		return sig, sig.checkCOSE()
	case synod.TxID{View: sig.record.View, SeqNo: sig.record.Seqno} != s.id:
		return nil, fmt.Errorf("its record has the ID %d.%d", sig.record.View, sig.record.Seqno)
	case sig.record.Root != hex.EncodeToString(sig.root[:]):
		return nil, errors.New("the signed root does not match its Merkle tree")
	}
	return sig, nil
}

// coseOnly reports whether no node has signed, as in the COSE-only mode of CCF 7.
func (s *verifiedSignature) coseOnly() bool { return s.record.Node == "" }

// checkCOSE checks that the service's signature belongs to this transaction. The tag of the
// entry has already proved that the service wrote it.
func (s *verifiedSignature) checkCOSE() error {
	sig, _, err := cose.ParseLedgerSignature(s.cose)
	if err != nil {
		return fmt.Errorf("its service signature: %w", err)
	}
	if sig.TxID != s.id {
		return fmt.Errorf("its service signature has the ID %s", sig.TxID)
	}
	return nil
}

// signedAfter returns the first signature after an entry.
func (h *History) signedAfter(seqno synod.SeqNo) (*signed, error) {
	if known := h.signatures.after(seqno); known != nil && known.covers(seqno) {
		return h.reread(known), nil
	}
	e, err := h.signatureEntryAfter(seqno)
	if err != nil {
		return nil, err
	}
	return h.signedIn(e)
}

// signedIn verifies a signature transaction.
func (h *History) signedIn(e *ledger.Entry) (*signed, error) {
	s, err := h.open(e)
	if err == nil && !s.signature {
		err = errors.New("the signature transaction has changed since it was read")
	}
	if err != nil {
		return nil, h.notBelieved(e.TxID.SeqNo, err)
	}
	return h.signed(s)
}

// reread returns a remembered signature. Its leaves are read from the ledger when needed, and the
// outline authenticates them.
func (h *History) reread(known *outlined) *signed {
	var whole merkle.Source
	return &signed{known, known.outline.Fill(func(b []byte, offset int64) error {
		if h.cfg.Files != nil && whole == nil {
			// A committed entry may be only in memory yet.
			if err := h.cfg.Files.ReadWithin(known.id, b, known.treeAt+offset); !errors.Is(err, ledger.ErrNotFound) {
				return err
			}
		}
		if whole == nil {
			entries, err := h.entries(known.id.SeqNo, known.id.SeqNo)
			if err != nil {
				return err
			}
			whole = merkle.SourceOf(entries[0].Raw)
		}
		return whole(b, known.treeAt+offset)
	})}
}

// treeIn returns the serialised tree of a signature transaction, unverified.
func treeIn(e *ledger.Entry) ([]byte, error) {
	maps, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil, fmt.Errorf("public domain: %w", err)
	}
	serialised, _ := (&state{maps: maps}).Get(tables.Tree, tables.UnitKey())
	return serialised, nil
}

// signatureEntryAfter reads the first signature transaction after an entry, without verifying it.
func (h *History) signatureEntryAfter(seqno synod.SeqNo) (*ledger.Entry, error) {
	at, ok := h.cfg.SignatureAfter(seqno)
	if !ok {
		var err error
		if at, err = h.findSignature(seqno + 1); err != nil {
			return nil, err
		}
	}
	entries, err := h.entries(at, at)
	if err != nil {
		return nil, err
	}
	return entries[0], nil
}

// confirmed takes the results of signed or signedAfter, and confirms the signature. Entries are
// accepted only with such a signature.
func (h *History) confirmed(sig *signed, err error) (*signed, error) {
	if err != nil {
		return nil, err
	}
	return sig, h.confirm(sig.id.SeqNo, sig.own)
}

// findSignature searches the ledger for the first signature from an entry on. Each read is longer than
// the one before, so that the cost follows the distance.
func (h *History) findSignature(from synod.SeqNo) (synod.SeqNo, error) {
	if h.cfg.Files != nil {
		// A committed entry may be only in memory yet.
		if at, err := h.cfg.Files.SignatureAfter(from-1, h.cfg.Committed().SeqNo); !errors.Is(err, ledger.ErrNotFound) {
			return at, atEntry(from, err)
		}
	}
	const firstRead = 4 // entries
	for start, last := from, h.cfg.Committed().SeqNo; from <= last; {
		entries, err := h.entries(from, min(last, from+firstRead-1+(from-start)/2))
		if pruned, ok := errors.AsType[*ledger.PrunedError](err); ok { // signatures are kept
			from = max(from+1, pruned.Next)
			continue
		}
		if err != nil {
			return 0, err
		}
		for _, e := range entries {
			if e.IsSignature() {
				return e.TxID.SeqNo, nil
			}
		}
		from += synod.SeqNo(len(entries))
	}
	return 0, fmt.Errorf("no committed signature covers entry %d", from)
}
