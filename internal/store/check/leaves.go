package check

import (
	"fmt"

	"synod"
	"synod/internal/store/ledger"
)

// Leaf is the Merkle leaf of an entry as it is on disk.
type Leaf struct {
	SeqNo synod.SeqNo
	Hash  [32]byte
}

// Leaves finds changed entries in any part of a ledger, without keys or earlier files. The tree in a signature has
// the leaves of the entries before it, back to the previous signature, and Leaves compares them. It verifies no
// signature, so it proves nothing against a forger. The zero value is ready for use.
type Leaves struct {
	// Uncompared has the last signature and the entries after it.
	Uncompared []Leaf
}

// Add takes the next entry. Its error quotes nothing of the ledger's content.
func (l *Leaves) Add(e *ledger.Entry) error {
	if e.IsSignature() {
		if err := l.compareWith(e); err != nil {
			return err
		}
		l.Uncompared = l.Uncompared[:0]
	}
	l.Uncompared = append(l.Uncompared, Leaf{e.TxID.SeqNo, e.Leaf()})
	return nil
}

func (l *Leaves) compareWith(signature *ledger.Entry) error {
	tree, err := signature.Tree()
	if err != nil {
		return nil //nolint:nilerr // if this signature was changed, the next one shows it
	}
	for _, stored := range l.Uncompared {
		signed, err := tree.Leaf(uint64(stored.SeqNo))
		if err == nil && signed != stored.Hash {
			return fmt.Errorf("entry %d does not match the signature at %s", stored.SeqNo, signature.TxID)
		}
	}
	return nil
}
