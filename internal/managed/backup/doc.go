// Package backup copies the ledger and the snapshots of a network to a store outside the
// machines that run it: a directory, or a service with the S3 protocol. Package backupstore has these
// stores, and package nodefiles reads the files from running nodes, or from their disks.
//
// What it is not: it does not start nodes, change a network, or decide when to make a backup
// (package provision does). It does not decrypt private data. A backup is as public,
// and as encrypted, as the disk of a node.
//
// A store has:
//
//	<backup>/manifest.json
//	<backup>/damaged.json
//	<backup>/signed/<digest>
//	_shared/bases/<network>
//	_shared/claims/<series>.<backup>
//	_shared/<series>/ledger/ledger_<first>-<last>.committed
//	_shared/<series>/ledger/ledger_<first>-<last>.pruned_<entry>
//	_shared/<series>/snapshots/snapshot_<seqno>_<evidence>.committed
//	_shared/<series>/lists/<sha256>.json
//	_shared/<series>/unshared
//
// The files are copies of a node's files, so a node can recover from them and CCF's tools can
// read them. The manifest and its lists have the size and SHA-256 of each. The manifest is written last:
// without it, there is no backup. [Create] makes a backup that shares the files of the previous one, in
// a series. [Append] makes and extends one that has its files beside the manifest, as in format 1. Its
// last ledger files can be pieces of the file that the nodes are still writing: see pieces.go.
//
// Invariants:
//
//   - Before a manifest lists a file, the file was read back from the store and compared with
//     the original.
//   - At most one file of a node at a time is on this machine's disk, and it disappears with the
//     process.
//   - The ledger files of a backup begin with the first entry and have no gaps.
//   - A backup with a pruned file has a verified snapshot from which the rest can be replayed: see pruned.go.
//   - Stores are not trusted, because an attacker who can change the files can also change
//     the manifest. So [Fetch] and [Verify] check each file against the manifest, and then
//     verify the ledger with package ledgercheck, and the snapshot against the ledger. The trusted
//     keys come from the caller. [Create] shares only the files of a [Base].
//   - Deleting a backup never harms another, even one that is being made: see series.go.
//   - Each file name in a manifest is parsed before use, so a hostile name cannot lead out of
//     the directory.
//
// The package starts no goroutine of its own.
//
// Reading order: manifest.go, lists.go, write.go, pieces.go, pieces_join.go, resume.go, create.go, pruned.go,
// pruned_check.go, erased.go, continues.go, series.go, lock.go, hidden.go, read.go, download.go, tar.go, lend.go (the
// backups); verify.go, verify_snapshot.go, check.go (their verification); mark.go, catalog.go, scrub.go (their damage).
package backup
