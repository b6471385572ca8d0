// Package browse shows the public tables of networks as they were at any transaction, and the versions of
// their applications. It reads the ledgers, and verifies nothing.
//
// How it works. An index is a log-structured merge tree. The writes of each ledger file are sorted in memory, and
// become a run: a file that never changes. Runs are merged from time to time, and a query reads all of them
// side by side. A database that inserts one row at a time needs ten times as long for a first visit.
//
// Invariants:
//
//   - A network has an index only after somebody asked for its tables. The number of indexes is bounded, and
//     none outlasts the process: their files have no names.
//   - An index has only committed entries of one service, without a gap. So a state in it never changes.
//   - An index has all present rows, and all history of governance. Of other history it has the newest part,
//     whose size is bounded.
//   - Of a pruned ledger, an index has only what is left.
//   - Signature transactions are left out: they would be most of an index.
//   - Memory holds one batch of writes, a buffer for each run, and 8 bytes for each markBytes of the runs.
//
// Goroutines: one that fetches the next file, during Index.Update. Several goroutines may use a [Store].
//
// Reading order: store.go, record.go, update.go, fetch.go, batch.go, run.go, scan.go, prune.go, read.go, versions.go.
package browse
