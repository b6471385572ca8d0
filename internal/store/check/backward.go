package check

import (
	"errors"
	"fmt"
	"io"

	"synod"
	"synod/internal/crypto/merkle"
	"synod/internal/store/ledger"
)

// Before verifies a committed chunk with a trusted root: that of the tree over all entries up to
// the last one of the chunk. It returns the root over the entries before the chunk, which is
// trusted then too. So a node that trusts one state can verify all earlier chunks, the newest
// first, without keys and without signatures. This also works across recoveries, because the
// tree continues.
//
// Every byte of the file is verified. The memory does not depend on the size of the file.
//
// A pruned file also needs kept, from KeptIn. Its table is in memory, and the view in its header is verified only if
// its first entry remains.
func Before(r io.ReaderAt, size int64, name ledger.Name, root merkle.Hash, kept Kept) (merkle.Hash, error) {
	tree, err := treeBefore(r, size, name)
	if err != nil {
		return merkle.Hash{}, err
	}
	// The tree comes from the file itself. If it is wrong, the root after the last entry is too.
	before := tree.Root()
	err = ledger.Leaves(r, size, name, func(leaf [32]byte) error {
		tree.Append(leaf)
		if last := tree.MaxIndex(); last%leavesKept == 0 {
			tree.FlushTo(last)
		}
		return nil
	})
	if err != nil {
		return merkle.Hash{}, err
	}
	if tree.Root() != root {
		return merkle.Hash{}, fmt.Errorf("%s does not match the signed tree: its entries are not those of the service", name)
	}
	if name.Pruned != 0 { // only now, because this reads whole entries into memory
		if err := kept.Verify(r, size, name); err != nil {
			return merkle.Hash{}, err
		}
	}
	return before, nil
}

// treeBefore returns the tree over the entries before a chunk, as the first signature in the
// chunk has it. A signature has the leaves since the last commit, and no commit is newer than the
// previous signature, which ends the previous chunk.
func treeBefore(r io.ReaderAt, size int64, name ledger.Name) (*merkle.Tree, error) {
	if name.Start == 1 {
		return merkle.New(), nil
	}
	e, err := ledger.FirstSignature(r, size, name)
	if err != nil {
		return nil, err
	}
	return treeUpTo(name.Start-1, e)
}

// treeUpTo returns the tree in a signature transaction, as it was after an earlier entry.
func treeUpTo(last synod.SeqNo, e *ledger.Entry) (*merkle.Tree, error) {
	tree, err := e.Tree()
	if err != nil {
		return nil, err
	}
	err = tree.RetractTo(uint64(last))
	if err == nil && tree.MaxIndex() != uint64(last) {
		err = errors.New("it ends before the chunk")
	}
	if err != nil {
		return nil, fmt.Errorf("serialised tree in %s: %w", e.TxID, err)
	}
	return tree, nil
}
