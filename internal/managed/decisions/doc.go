// Package decisions keeps the history of networks' proposals: who proposed what, each ballot with its
// signed message, the outcome, and what changed. It reads this from a node's list of governance, or else from the ledger files.
//
// What it is not: it verifies nothing. Users verify the signed messages, or the ledger itself with
// package governance of internal/verify.
//
// Invariants:
//
//   - The file is an index, and can be deleted: [Store.Update] reads the ledger again.
//   - The index has only entries that a signature in the ledger follows. If the ledger no longer has
//     the last entry that was read, for example after a restore, the network's index is made again.
//   - Memory does not grow with the length of a ledger: Update holds the governance entries between two
//     signatures.
//
// Goroutines: none of its own. Several goroutines may use a [Store].
//
// Reading order: store.go, from_node.go, update.go, entry.go, read.go.
package decisions
