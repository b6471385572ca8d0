// Package snapshot writes the state of the key-value store to CCF's snapshot files, loads
// them, and manages their directories (CCF: src/node/snapshotter.h,
// src/node/snapshot_serdes.h, src/kv/snapshot.h, src/ds/champ_map.h, src/snapshots/).
//
// The package does not decide when to take a snapshot. It does not order the evidence
// transaction, make receipts or send files. Package internal/store/ledger has the layout of
// the entry's head and the file names. docs/reference/formats/snapshot.md describes the format byte
// by byte.
//
// How it works. Snapshots are written and loaded as a stream. Memory holds a few MiB and
// the index of one part of a map, never a second copy of the state. The index needs 64
// bytes for each key, for rowsMax keys, or up to twice as many if many hashes are close
// together. Disks are not trusted. The hash of the written data is compared with the hash
// of the data on disk. Loading computes the hash while it parses, so that nobody can change
// a file between check and use. It reads the private maps twice: for the tag, and then to
// parse the same bytes.
//
// Invariants:
//
//   - The same state gives the same bytes on every node. This is necessary because the
//     initialisation vector depends on the seqno alone.
//   - A file gets the name .committed only when it is complete on disk, with its receipt.
//   - A state is returned only after three checks: the receipt verifies with the given
//     service identity; the digest of the parsed data is the receipt's claim; and the tag
//     verifies, unless only the public part was requested.
//   - Writing holds no lock of the store for longer than a batch of keys.
//
// The package starts no goroutine. Dir is safe for concurrent use. A Pending or an Incoming
// belongs to one goroutine at a time.
//
// Reading order: order.go and write.go (state to entry), verify.go, load.go and source.go
// (file to state), origin.go, dir.go, pending.go, incoming.go and collect.go (files).
package snapshot
