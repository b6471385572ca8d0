// Package kv is the key-value store. It has maps by name, with keys and values of bytes;
// snapshots at any sequence number that is not compacted; optimistic transactions; rollback
// and compaction; and the encoding of write sets in the ledger.
//
// The package does not know CCF's tables, does not decide the order of transactions and
// writes no files. The code that orders transactions calls Check and then Commit.
//
// How it works. Each key of a map has one cell with its newest version, which links to the
// older versions. Each version has a stamp. Stamps are numbers that increase with each
// commit and each rollback, and are never used twice. A snapshot is a stamp: its readers
// see the newest version at or below the stamp. A rollback writes the earlier values again,
// as versions with a new stamp. So older snapshots stay complete, even snapshots of
// transactions that were undone. docs/internals/decisions/001-kv.md compares this with
// persistent trees.
//
// Invariants:
//
//   - One goroutine, the writer, calls Check, Effect, Commit, Rollback, Compact and Sweep.
//     Any goroutine may call everything else.
//   - A version that a pinned snapshot can see is never freed. Begin and
//     BeginAt pin a snapshot, Release unpins it.
//   - The work of a compaction depends on the number of writes since the last
//     one, never on the size of the store.
//   - The work of a transaction depends on its operations and the rows that they return.
//     No operation repeats work for all earlier writes or reads.
//   - Bytes that the store has returned never change. Commit copies the keys
//     and values that it stores.
//   - No lock is held while a caller's function runs.
//
// The package starts no goroutine.
//
// Reading order: store.go, tx.go, overlay.go, read.go. Then the data structures: table.go,
// cell.go, order.go, heads.go, pin.go, compact.go, rollback.go. Then ranges: span.go, scan.go,
// cursor.go, sorted.go, walk.go, rangeread.go. writeset.go and codec.go have the
// encoding in the ledger, snapshot.go visits all maps and keys, load.go fills an empty
// store, and advance.go updates a store that lacks many transactions. size.go counts the memory.
package kv
