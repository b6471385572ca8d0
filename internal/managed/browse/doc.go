// Package browse shows the public tables of networks as they were at any transaction, and the versions of
// their applications. It reads the ledgers, and verifies nothing.
//
// Invariants:
//
//   - A network has an index only after somebody asked for its tables. The number of indexes is bounded, and
//     none outlasts the process.
//   - An index has only committed entries of one service, without a gap. So a state in it never changes.
//   - An index has all present rows, and all history of governance. Of other history it has the newest part,
//     whose size is bounded.
//   - Signature transactions are left out: they would be most of an index.
//
// Goroutines: none of its own. Several goroutines may use a [Store].
//
// Reading order: store.go, update.go, prune.go, read.go, versions.go.
package browse
