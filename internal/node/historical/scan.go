package historical

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/tree"
)

// scanner reads the ledger in order, from its first entry. It has its own Merkle tree over
// these entries. It accepts the entries before a signature when the signature matches the
// root of this tree. A scanner that begins later has no tree, and verifies entries as a feed does.
type scanner struct {
	h       *History
	tree    *merkle.Tree
	next    synod.SeqNo // next entry to read
	upTo    synod.SeqNo // last signature whose entries were passed on
	waiting []scanned   // entries that no signature covers yet
	after   synod.SeqNo // entries up to here are read, but not passed on
	whole   bool        // each read ends with a signature, if it contains one
}

// scanned has the writes of one entry to the requested maps.
type scanned struct {
	id   synod.TxID
	maps []kv.MapWrites
}

func (h *History) newScanner(after synod.SeqNo) *scanner {
	return &scanner{h: h, tree: merkle.New(), next: 1, upTo: after, after: after}
}

// newScannerAfter returns a scanner that reads no entry up to a transaction.
func (h *History) newScannerAfter(after synod.SeqNo) *scanner {
	return &scanner{h: h, next: after + 1, upTo: after, after: after}
}

// advance reads a further part of the ledger, and passes on all entries that a signature
// now covers. It returns false if there was nothing to read.
func (s *scanner) advance(ctx context.Context, want func(mapName string) bool, pass func(scanned)) (bool, error) {
	committed := s.h.cfg.Committed().SeqNo
	if s.next > committed {
		return false, ctx.Err()
	}
	entries, err := s.h.entries(s.next, committed)
	if err != nil {
		return false, err
	}
	if s.tree == nil {
		return true, cmp.Or(s.passCovered(toSignature(entries), want, pass), ctx.Err())
	}
	if s.whole {
		entries = toSignature(entries)
	}
	signedPart := toSignature(entries)
	for i, e := range entries {
		// On hardware, only the last signature of a read is confirmed: it covers the others.
		proves := e.IsSignature() && (i == len(signedPart)-1 || !s.h.cfg.OnHardware())
		if e.IsSignature() {
			if err := s.checkSignature(e); err != nil {
				return false, s.h.notBelieved(e.TxID.SeqNo, err)
			}
		}
		if proves {
			if err := s.h.confirm(e.TxID.SeqNo, e.Leaf()); err != nil {
				return false, err
			}
		}
		maps, err := s.h.writes(e, want(""), want)
		if err != nil {
			return false, s.h.notBelieved(e.TxID.SeqNo, err)
		}
		if len(maps) > 0 && e.TxID.SeqNo > s.after {
			s.waiting = append(s.waiting, scanned{e.TxID, maps})
		}
		s.tree.Append(e.Leaf())
		s.next++
		if proves {
			s.tree.FlushTo(uint64(e.TxID.SeqNo))
			for _, w := range s.waiting {
				pass(w)
			}
			s.waiting, s.upTo = s.waiting[:0], max(s.upTo, e.TxID.SeqNo)
		}
	}
	return true, ctx.Err()
}

// passCovered verifies the next entries without the scanner's tree, and passes them on.
func (s *scanner) passCovered(entries []*ledger.Entry, want func(mapName string) bool, pass func(scanned)) error {
	err := s.h.cover(entries)
	if err != nil {
		return err
	}
	for _, e := range entries {
		maps, err := s.h.writes(e, want(""), want)
		if err != nil {
			return s.h.notBelieved(e.TxID.SeqNo, err)
		}
		if len(maps) > 0 {
			pass(scanned{e.TxID, maps})
		}
		s.upTo = e.TxID.SeqNo
		s.next = s.upTo + 1
	}
	return nil
}

// toSignature removes the entries after the last signature, if there is one.
func toSignature(entries []*ledger.Entry) []*ledger.Entry {
	for n := len(entries); n > 0; n-- {
		if entries[n-1].IsSignature() {
			return entries[:n]
		}
	}
	return entries
}

// checkSignature verifies a signature, and that it covers the entries that were read.
func (s *scanner) checkSignature(e *ledger.Entry) error {
	sig, err := s.h.open(e)
	if err != nil {
		return err
	}
	root, err := tree.SignedRoot(sig)
	if err != nil {
		return err
	}
	if root != s.tree.Root() {
		return errors.New("the signature does not match the entries before it")
	}
	if len(e.Raw) >= manyLeaves*len(root) {
		_, _ = s.h.signed(sig) // only to remember it; see prepareSignatures
	}
	return nil
}

// writes decodes the writes of an entry to the wanted maps. It decrypts the entry only if decrypt is true.
func (h *History) writes(e *ledger.Entry, decrypt bool, want func(string) bool) ([]kv.MapWrites, error) {
	found, err := kv.DecodeDomain(e.PublicMaps, true)
	if err != nil {
		return nil, fmt.Errorf("public domain: %w", err)
	}
	if len(e.Cipher) > 0 && decrypt {
		private, err := h.private(e)
		if err != nil {
			return nil, err
		}
		found = append(found, forApplications(private)...)
	}
	kept := found[:0]
	for _, m := range found {
		if want(m.Name) {
			kept = append(kept, m)
		}
	}
	return kept, nil
}

func (h *History) private(e *ledger.Entry) ([]kv.MapWrites, error) {
	secret, err := h.secretAt(e.TxID.SeqNo)
	if err != nil {
		return nil, err
	}
	text, err := secret.Open(secrets.IV(e.TxID, false), e.Tag, e.Cipher, e.Public)
	if err != nil {
		return nil, err
	}
	return kv.DecodeDomain(text, false)
}
