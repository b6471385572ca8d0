package recovery

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"

	"synod"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/merkle"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
)

// ErrDiffers is returned if the ledger changed after its public part was read.
var ErrDiffers = errors.New("the ledger changed since it was read")

// Private reads the private maps from the ledger.
type Private struct {
	log     *ledger.Log
	secrets *secrets.Chain
	base    *kv.Base
	tree    *merkle.Tree
	at      atomic.Uint64 // last entry that the base includes
}

// NewPrivate returns a Private that continues after an entry. base has the private maps at
// that point, and tree covers all entries up to it. To read the whole ledger, pass an empty
// base and tree.
func NewPrivate(log *ledger.Log, chain *secrets.Chain, base *kv.Base, tree *merkle.Tree, after synod.SeqNo) *Private {
	p := &Private{log: log, secrets: chain, base: base, tree: tree}
	p.at.Store(uint64(after))
	return p
}

// At returns the last entry that the maps include. It is safe to call from any goroutine.
func (p *Private) At() synod.SeqNo { return synod.SeqNo(p.at.Load()) }

// Run reads the entries up to to. They must be on disk.
func (p *Private) Run(ctx context.Context, to synod.SeqNo) error {
	if p.At() >= to {
		return ctx.Err()
	}
	return ahead(ctx, "reading the private ledger", p.log, p.At()+1, to, p.open, func(entries []opened) error {
		for _, o := range entries {
			if want := p.At() + 1; o.id.SeqNo != want {
				return fmt.Errorf("%w: found entry %s, want %d", ErrDiffers, o.id, want)
			}
			p.base.Apply(o.ws, o.id.SeqNo)
			p.tree.Append(o.leaf)
			p.at.Store(uint64(o.id.SeqNo))
		}
		p.tree.FlushTo(p.tree.MaxIndex())
		return nil
	})
}

// opened is a decrypted entry.
type opened struct {
	id   synod.TxID
	leaf merkle.Hash
	ws   *kv.WriteSet
}

// open checks and decrypts an entry. It runs on several goroutines.
func (p *Private) open(b []byte) (opened, error) {
	e, err := ledger.ParseEntry(b)
	if err != nil {
		return opened{}, err
	}
	secret, err := p.secrets.At(e.TxID.SeqNo)
	if err != nil {
		return opened{}, err
	}
	if e.Type.HasEvidence() {
		var text [evidenceRoom]byte
		if sha256.Sum256(secret.CommitEvidence(text[:0], e.TxID)) != e.Evidence {
			return opened{}, fmt.Errorf("entry %s: the commit evidence does not match its ledger secret", e.TxID)
		}
	}
	ws, err := apply.Open(e, secret)
	if err != nil {
		return opened{}, fmt.Errorf("entry %s: %w", e.TxID, err)
	}
	return opened{e.TxID, e.Leaf(), ws}, nil
}

// evidenceRoom is the size of a buffer for any commit evidence, in bytes.
const evidenceRoom = 128

// Base returns the maps. root is the root of the tree over the entries up to At, as the
// public part has it; the error is ErrDiffers if the roots differ. The Private cannot be
// used afterwards.
func (p *Private) Base(root [32]byte) (*kv.Base, error) {
	if p.tree.Root() != root {
		return nil, fmt.Errorf("%w: the root over the entries up to %d differs", ErrDiffers, p.At())
	}
	return p.base, nil
}
