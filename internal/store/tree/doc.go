// Package tree keeps the Merkle tree over the ledger. It makes and reads signature
// transactions, and computes the paths for receipts.
//
// The package does not decide when to sign, or the order of entries; consensus does. Its
// only state is the tree.
//
// Invariants: leaf i of the tree belongs to the entry at seqno i, and leaf 0 is 32 zero
// bytes. A signature at seqno s covers the root over 0..s-1 and never itself. Leaves below
// the last service commit are flushed and cannot be removed.
//
// Signer.Sign starts a goroutine and waits for it. Reading order: tree.go, sign.go,
// read.go, last.go.
package tree
