// Package filesync writes, serves and fetches a node's snapshots and ledger files.
//
//	StartSnapshot    the snapshot from which a node joins or recovers
//	SnapshotWriter   snapshots that are due
//	SnapshotCopier   the primary's snapshots, on a follower
//	CatchUp          resumes from a snapshot after a long absence
//	Backfill         fetches ledger files from before this node joined
//	Scrubber         finds and reports damaged ledger files
//	FileServer       ledger chunks and snapshots for clients, and the timers that make and remove them
//
// All but the first have goroutines, which node.Run starts. The host chooses every file, so each is
// verified before use.
//
// Reading order: start_snapshot.go, start_withheld.go, snapshots.go, retry.go, catchup.go, backfill.go, scrub.go, file_api.go.
package filesync
