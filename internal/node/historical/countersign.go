package historical

import (
	"errors"
	"fmt"
	"sync"

	"synod/internal/crypto/cose"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/merkle"
	"synod/receipt"
)

// countersignedMax is the maximum number of roots whose signature by this node is remembered.
const countersignedMax = signaturesMax

// countersigned has this node's signatures of roots. Transactions that were committed together
// share one.
type countersigned struct {
	mu     sync.Mutex
	byRoot map[[32]byte]func() (receipt.Signature, error) // guarded by mu
}

// Countersign returns this node's signature of the committed root above two hashes, which a JSON
// receipt needs if the ledger has only the service's.
// envelope is that signature. It must be of the present service and
// of this root, because the ledger's files are in the hands of the host.
func (h *History) Countersign(below merkle.Children, envelope []byte) (receipt.Signature, error) {
	root := below.Root()
	c := &h.countersigned
	c.mu.Lock()
	sign, ok := c.byRoot[root]
	if !ok {
		if c.byRoot == nil || len(c.byRoot) >= countersignedMax {
			c.byRoot = map[[32]byte]func() (receipt.Signature, error){}
		}
		sign = sync.OnceValues(func() (receipt.Signature, error) { return h.countersign(below, envelope) })
		c.byRoot[root] = sign
	}
	c.mu.Unlock()
	sig, err := sign()
	if err != nil {
		c.mu.Lock()
		delete(c.byRoot, root)
		c.mu.Unlock()
	}
	return sig, err
}

func (h *History) countersign(below merkle.Children, envelope []byte) (receipt.Signature, error) {
	root, key := below.Root(), h.serviceKey()
	if key == nil || h.cfg.SignRoot == nil {
		return receipt.Signature{}, errors.New("no node has signed it, and this one has no keys yet")
	}
	_, message, err := cose.ParseLedgerSignature(envelope)
	if err == nil {
		err = message.Verify(key, root[:])
	}
	if err != nil {
		return receipt.Signature{}, fmt.Errorf("its service signature: %w", err)
	}
	return h.cfg.SignRoot(below)
}

// byPresentService reports whether the service's signature names the present key.
func (h *History) byPresentService(s *verifiedSignature) bool {
	key := h.serviceKey()
	sig, _, err := cose.ParseLedgerSignature(s.cose)
	return key != nil && err == nil && sig.KID == identity.ServiceKID(key)
}

// nodeSignature returns a node's signature of the root in s: the one in the ledger, or else this
// node's.
func (h *History) nodeSignature(s *verifiedSignature) (receipt.Signature, error) {
	if s.coseOnly() {
		return h.Countersign(s.below, s.cose)
	}
	return receipt.Signature{Sig: s.record.Sig, Cert: s.record.Cert, NodeID: s.record.Node, Root: s.root}, nil
}
