// Package segment is the format of indexes that are stored in the ledger.
//
// An index lists for each term, such as a key of a map, the transactions that concern it. A segment is the
// part of an index for one range of transactions, and never changes. A leaf has the terms with their
// transactions. [FanIn] adjacent segments are merged into a parent, which says only which of them may have a term.
// So a search reads two blocks for each level, and a merge does not copy the transactions again.
//
// A segment consists of a head and blocks. The caller stores each of them as the value of one transaction.
//
// Invariants:
//
//   - A [Pointer] has the digest of its block, and a head has the pointers to its blocks and children.
//     So whoever has a genuine [Ref] can read only genuine results.
//   - Blocks are ordered by a keyed fingerprint of the term. So the host learns nothing about a term from the
//     block that a search reads.
//   - No block has a term. A leaf has keyed digests in their place.
//
// The package does no I/O, and starts no goroutine. docs/reference/formats/indexes.md describes the bytes.
//
// Reading order: postings.go, format.go, write.go, read.go, directory.go.
package segment
