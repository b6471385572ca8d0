// Package merkle has the append-only Merkle tree over the ledger. It uses SHA-256 and the
// shape of RFC 6962, but without the prefixes. Leaf i belongs to the entry at seqno i, and
// leaf 0 is 32 zero bytes (CCF: 3rdparty/internal/merklecpp/merklecpp.h,
// src/node/history.h).
//
// The package does not know entries or signatures, and does not hash leaves. Callers pass
// leaves of 32 bytes.
//
// Invariants: every complete subtree is hashed once, when its last leaf is appended. A
// single node at the end of a level moves up unchanged. Leaves before MinIndex are removed.
// The remaining hashes are enough for the root, the path and the serialised form of every
// leaf from MinIndex on.
//
// The package starts no goroutine. A Tree belongs to one goroutine at a time.
//
// Reading order: path.go, tree.go, level.go, serialise.go, consistency.go, outline.go.
package merkle
