package historical

import (
	"bytes"
	"crypto/ecdsa"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"synod"
	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// seal has the signed data of a verified signature transaction. It never changes.
type seal struct {
	id     synod.TxID
	own    [32]byte               // leaf of this transaction
	record tables.SignatureRecord // zero if only the service signed
	root   [32]byte
	below  merkle.Children
	cose   []byte // nil in ledgers from before COSE signatures
}

// signed is a seal with its Merkle tree. The tree is large, so states keep only the seal.
type signed struct {
	*seal

	mu   sync.Mutex
	tree *merkle.Tree // guarded by mu
	min  synod.SeqNo  // first leaf in tree
}

// covers reports whether the tree still has the leaf of an entry.
func (s *signed) covers(seqno synod.SeqNo) bool { return seqno >= s.min && seqno < s.id.SeqNo }

// leaves returns the number of leaves in the tree.
func (s *signed) leaves() int { return int(s.id.SeqNo - s.min) }

// path returns the path from an entry's leaf to the signed root. It fails if the leaf
// differs from the signed one.
func (s *signed) path(seqno synod.SeqNo, leaf [32]byte) (merkle.Path, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path, err := s.tree.Path(uint64(seqno), uint64(s.id.SeqNo-1))
	if err != nil {
		return nil, err
	}
	if path.Root(leaf) != s.root {
		return nil, fmt.Errorf("it does not match the signature at %s", s.id)
	}
	return path, nil
}

// leaf returns one of the signed leaves.
func (s *signed) leaf(seqno synod.SeqNo) ([32]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tree.Leaf(uint64(seqno))
}

// signed decodes and verifies a signature transaction, unless this was already done.
func (h *History) signed(s *state) (*signed, error) {
	if known := h.signatures.get(s.id.SeqNo); known != nil && known.own == s.leaf {
		return known, nil
	}
	sig, err := readSigned(s)
	if err != nil {
		return nil, notBelieved(s.id.SeqNo, err)
	}
	h.signatures.put(sig)
	return sig, nil
}

func readSigned(s *state) (*signed, error) {
	sig := &signed{seal: &seal{id: s.id, own: s.leaf}}
	var tree []byte
	for _, m := range s.maps {
		for _, w := range m.Writes {
			if !bytes.Equal(w.Key, tables.UnitKey()) {
				continue
			}
			var err error
			switch m.Name {
			case tables.Signatures:
				err = json.Unmarshal(w.Value, &sig.record)
			case tables.COSESignatures:
				err = json.Unmarshal(w.Value, &sig.cose)
			case tables.Tree:
				tree = w.Value
			}
			if err != nil {
				return nil, fmt.Errorf("table %s: %w", m.Name, err)
			}
		}
	}
	var err error
	if sig.tree, err = merkle.Deserialise(tree); err != nil {
		return nil, fmt.Errorf("its tree: %w", err)
	}
	sig.min = synod.SeqNo(sig.tree.MinIndex())
	sig.root = sig.tree.Root()
	var ok bool
	switch sig.below, ok = sig.tree.Children(); {
	case !ok:
		return nil, errors.New("its Merkle tree has no entry")
	case synod.SeqNo(sig.tree.MaxIndex())+1 != s.id.SeqNo:
		return nil, errors.New("its Merkle tree does not end at the entry before it")
	case sig.coseOnly():
		return sig, sig.checkCOSE()
	case synod.TxID{View: sig.record.View, SeqNo: sig.record.Seqno} != s.id:
		return nil, fmt.Errorf("its record has the ID %d.%d", sig.record.View, sig.record.Seqno)
	case sig.record.Root != hex.EncodeToString(sig.root[:]):
		return nil, errors.New("the signed root does not match its Merkle tree")
	}
	return sig, sig.verify()
}

// coseOnly reports whether no node has signed, as in the COSE-only mode of CCF 7.
func (s *seal) coseOnly() bool { return s.record.Node == "" }

// checkCOSE checks that the service's signature belongs to this transaction. The tag of the
// entry has already proved that the service wrote it.
func (s *seal) checkCOSE() error {
	sig, _, err := cose.ParseLedgerSignature(s.cose)
	if err != nil {
		return fmt.Errorf("its service signature: %w", err)
	}
	if sig.TxID != s.id {
		return fmt.Errorf("its service signature has the ID %s", sig.TxID)
	}
	return nil
}

// verify checks the node's signature with the certificate in the transaction. Early
// signatures have no certificate, because the node had none yet; they are not checked.
func (s *seal) verify() error {
	if s.record.Cert == "" {
		return nil
	}
	cert, err := identity.ParseCertPEM([]byte(s.record.Cert))
	if err != nil {
		return fmt.Errorf("the certificate in the signature: %w", err)
	}
	key, ok := cert.PublicKey.(*ecdsa.PublicKey)
	if !ok || identity.NodeIDOf(key) != s.record.Node {
		return errors.New("the certificate in the signature belongs to another node")
	}
	if !identity.VerifyDigest(key, s.root, s.record.Sig) {
		return errors.New("the node's signature does not verify")
	}
	return nil
}

// signedAfter returns the first signature after an entry.
func (h *History) signedAfter(seqno synod.SeqNo) (*signed, error) {
	if known := h.signatures.covering(seqno); known != nil {
		return known, nil
	}
	e, err := h.signatureEntryAfter(seqno)
	if err != nil {
		return nil, err
	}
	s, err := h.open(e)
	if err == nil && !s.signature {
		err = errors.New("the signature transaction has changed since it was read")
	}
	if err != nil {
		return nil, notBelieved(e.TxID.SeqNo, err)
	}
	return h.signed(s)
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

// findSignature searches the ledger for the first signature from an entry on.
func (h *History) findSignature(from synod.SeqNo) (synod.SeqNo, error) {
	for last := h.cfg.Committed().SeqNo; from <= last; {
		entries, err := h.entries(from, last)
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

const (
	// signaturesMax and leavesMax limit the number of remembered signatures, and of the
	// leaves in their trees. Each leaf needs 64 bytes.
	signaturesMax = 4096
	leavesMax     = 1 << 20
)

// signatureCache has the recently verified signatures, because requests often need
// transactions that are near each other. It is safe for concurrent use.
type signatureCache struct {
	mu     sync.Mutex
	all    []*signed // guarded by mu; most recently used last
	leaves int       // guarded by mu; number of leaves of all signatures
}

func newSignatureCache() *signatureCache { return &signatureCache{} }

func (c *signatureCache) get(seqno synod.SeqNo) *signed {
	return c.find(func(s *signed) bool { return s.id.SeqNo == seqno })
}

func (c *signatureCache) covering(seqno synod.SeqNo) *signed {
	return c.find(func(s *signed) bool { return s.covers(seqno) })
}

func (c *signatureCache) find(want func(*signed) bool) *signed {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := len(c.all) - 1; i >= 0; i-- {
		if s := c.all[i]; want(s) {
			copy(c.all[i:], c.all[i+1:])
			c.all[len(c.all)-1] = s
			return s
		}
	}
	return nil
}

func (c *signatureCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all, c.leaves = nil, 0
}

func (c *signatureCache) put(s *signed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, s)
	c.leaves += s.leaves()
	drop := 0
	for ; drop < len(c.all)-1 && (len(c.all)-drop > signaturesMax || c.leaves > leavesMax); drop++ {
		c.leaves -= c.all[drop].leaves()
	}
	c.all = append(c.all[:0], c.all[drop:]...)
}
