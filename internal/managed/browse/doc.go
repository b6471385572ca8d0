// Package browse shows the public tables of networks as they were at any transaction, and the versions of
// their applications. It reads the ledgers, and verifies nothing.
//
// Invariants:
//
//   - A network has an index only after somebody asked for its tables. The number and size of indexes are
//     bounded, and none outlasts the process.
//   - An index has only committed entries of one service, without a gap. So nothing in it ever changes.
//   - Signature transactions are left out: they would be most of an index.
//
// Goroutines: none of its own. Several goroutines may use a [Store].
//
// Reading order: store.go, update.go, read.go, versions.go.
package browse
