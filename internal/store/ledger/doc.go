// Package ledger reads and writes CCF's ledger files, byte for byte. It is the only storage
// of the replica's log: the seqno is raft's index, the view in an entry's initialisation
// vector is raft's term, and there is no second log.
//
// The package has no keys and verifies no signature. It checks the structure of an entry (version,
// sizes, seqno, view, type). Its callers check whether the bytes are genuine, with the tag,
// the Merkle root and the signatures. Flags in the entries decide where chunks end;
// consensus/apply sets them. The package decodes map blocks only to recognise signatures
// and to prune. A pruned file is Synod's own format: it has the kept entries, and the signatures
// among them have the leaves of the others.
//
// Invariants:
//
//   - A write is durable when Append returns nil: its entries and the names of their
//     files are then on disk. Entries become readable after that and never before.
//   - Entries up to Commit's seqno are never rewritten. Only Prune removes some, and only
//     after the file with the others is on disk.
//   - Whoever does not ask for stubs gets an error for a dropped entry or a pruned file.
//   - A positions table is on disk before the header that points to it. A chunk is
//     complete on disk before it is renamed, and before the next chunk is created.
//   - A whole file is in CCF's format after every step, also after a crash, except for an
//     incomplete entry at its end, which Open removes.
//   - When Open returns, all chunks in the main directory are durable: Open rewrites
//     those without a committed name, and syncs the others.
//   - After an I/O error that leaves the state of the disk unknown, such as a failed
//     sync, the log refuses all writes with the same error until it is opened again.
//
// A Log is safe for concurrent use. One goroutine writes at a time; other writers wait for
// it. Readers do not wait for the disk work of the writer. No goroutine of the package
// outlives the call that started it.
//
// Reading order: entry.go and name.go (one entry, one file name), chunk.go and layout.go (one file),
// open.go, append.go, truncate.go, skip.go, commit.go, read.go, late.go and receive.go (the Log over
// many files), pruned.go, pruned_write.go, prune.go and sweep.go (retention),
// prefix.go, inspect.go, walk.go and leaves.go (for verifiers), snapshot.go, fs.go and slow.go (the disk; package
// faultfs simulates it). docs/reference/formats/ledger.md describes the format byte by byte.
package ledger
