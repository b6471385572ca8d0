// Package indexing finds the committed transactions that concern a term, at a cost that does not follow the age
// of the ledger. Applications' key indexes use it, and so does the list of the transactions of governance.
//
// The index of a range depends only on that range, so a search can take each part of its range from another source:
//
//   - from a segment that a primary has recorded in the ledger (package segment),
//   - from memory, where each node keeps what is not recorded yet, or
//   - from the transactions themselves. The node then keeps the result in memory.
//
// The primary records new ranges, and also those that an earlier release has left. Segments are ordinary
// transactions, so every join, recovery, backup and restore brings them along.
//
// Invariants:
//
//   - A search leaves nothing out. If it cannot know a part of its range, it fails. Callers begin it above the horizon.
//   - Only committed rows of the store name segments, with their digests. So the host can keep a segment from the
//     node, but cannot change or swap one. The search then reads the transactions of that range instead.
//   - An index has a fixed amount of memory, however much is not recorded.
//
// Goroutines: [Index.Run] records segments. New writes arrive on the goroutine that commits, and searches run on the
// caller's. docs/internals/decisions/026-indexes-in-the-ledger.md has the reasons.
//
// Reading order: index.go, recent.go, search.go, walk.go, scan.go, blocks.go, progress.go, ready.go, record.go, job.go, compare.go.
package indexing
