package tree

import (
	"fmt"
	"sync"

	"synod"
	"synod/internal/crypto/merkle"
)

// Tree is the Merkle tree over the ledger. Only the replica's goroutine changes it. Any
// goroutine may read roots and paths.
type Tree struct {
	mu   sync.Mutex
	t    *merkle.Tree // guarded by mu
	from synod.SeqNo  // guarded by mu: the last service commit, at which serialised trees begin
}

// Kept is the number of leaves before the last commit that stay in memory. A request that
// read an earlier state may still need the root at that point. And a client that asks every
// second gets its consistency proof from memory, even at 30,000 transactions a second.
const Kept = 1 << 15

// NewTree returns the tree of an empty ledger, which has only leaf 0.
func NewTree() *Tree { return &Tree{t: merkle.New()} }

// From returns the tree over 0..seqno, where seqno is the last service commit.
// serialised is the tree over the earlier entries, as the signature at seqno wrote it. leaf
// is the leaf of this signature.
func From(serialised []byte, seqno synod.SeqNo, leaf [32]byte) (*Tree, error) {
	t, err := merkle.Deserialise(serialised)
	if err != nil {
		return nil, err
	}
	if last := t.MaxIndex(); last+1 != uint64(seqno) {
		return nil, fmt.Errorf("the serialised tree ends at %d, but the signature is at %d", last, seqno)
	}
	t.Append(leaf)
	return &Tree{t: t, from: seqno}, nil
}

// Of returns a tree over 0..from, where from is the last service commit. The result
// owns t from now on.
func Of(t *merkle.Tree, from synod.SeqNo) *Tree { return &Tree{t: t, from: from} }

// Release returns the underlying Merkle tree. This Tree must not be used any more.
func (t *Tree) Release() *merkle.Tree {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t
}

// Adopt replaces the content of this tree with that of another. The other tree must not be
// used any more.
func (t *Tree) Adopt(other *Tree) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.t, t.from = other.t, other.from
}

// Leaf returns the leaf of an entry. The error means that the leaf is flushed or not added
// yet.
func (t *Tree) Leaf(seqno synod.SeqNo) ([32]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.Leaf(uint64(seqno))
}

// Append adds the leaf of the next entry.
func (t *Tree) Append(leaf [32]byte) {
	t.mu.Lock()
	t.t.Append(leaf)
	t.mu.Unlock()
}

// Last returns the seqno of the newest leaf.
func (t *Tree) Last() synod.SeqNo {
	t.mu.Lock()
	defer t.mu.Unlock()
	return synod.SeqNo(t.t.MaxIndex())
}

// Root returns the root over all leaves.
func (t *Tree) Root() [32]byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.Root()
}

// RootAt returns the root over the leaves 0..seqno. The error means that seqno is flushed
// or not added yet.
func (t *Tree) RootAt(seqno synod.SeqNo) ([32]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.RootAt(uint64(seqno))
}

// Path returns the path from an entry's leaf to the root over 0..last.
func (t *Tree) Path(seqno, last synod.SeqNo) (merkle.Path, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.Path(uint64(seqno), uint64(last))
}

// Serialise returns the tree over 0..last, beginning at the last service commit, in the
// format of the table public:ccf.internal.tree.
func (t *Tree) Serialise(last synod.SeqNo) ([]byte, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.Serialise(uint64(t.from), uint64(last))
}

// Flush records that the service has committed seqno. Later signatures omit the leaves
// before it, and the tree drops them after a while.
func (t *Tree) Flush(seqno synod.SeqNo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.from = seqno
	if seqno > Kept {
		t.t.FlushTo(uint64(seqno - Kept))
	}
}

// Retract removes the leaves after seqno. It fails if seqno is before the last commit.
func (t *Tree) Retract(seqno synod.SeqNo) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if seqno < t.from {
		return fmt.Errorf("retract the tree to %d: %d is committed", seqno, t.from)
	}
	return t.t.RetractTo(uint64(seqno))
}

// Subtree returns the hash of a complete subtree, unless it is flushed or not added yet.
func (t *Tree) Subtree(s merkle.Subtree) ([32]byte, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.t.Subtree(s)
}

// Consistency returns the proof between two sizes. It is nil unless 0 < m < n and the tree has the hashes.
func (t *Tree) Consistency(m, n synod.SeqNo) merkle.Consistency {
	t.mu.Lock()
	defer t.mu.Unlock()
	proof, _ := t.t.Consistency(uint64(m), uint64(n))
	return proof
}
