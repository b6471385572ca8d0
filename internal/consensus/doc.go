// Package consensus orders transactions. Its Replica runs raft. It decides in which order
// entries are stored, sent and applied, assigns views and sequence numbers, decides when
// to sign, and reports commits to waiting clients.
//
// The ledger is the raft log: raft index = seqno, raft term = view, one raft
// entry is one ledger entry, and ledger files are raft's only storage.
//
// What it is not: it does not encode entries (package apply), sign roots (tree), write
// files (ledger), open connections (peer), or decide which nodes are members of the
// service (node).
//
// Invariants:
//   - The replica orders an entry only if raft will accept it, because requests can read it
//     at once. So nobody ever sees two contents for the same pair of view and seqno.
//   - An entry counts toward commit when it is on disk.
//   - There are two commit levels: raft's commit and the service commit. The service
//     commit is the newest signature that raft has committed. Only the second is shown
//     to clients.
//   - Two signatures never follow each other directly in one view.
//   - A leader's store contains all entries of its log, a follower's store only the
//     entries that raft has committed. The tree and the chunk positions cover the whole
//     log on both.
//   - Entries from other nodes are checked before they are stored: view and seqno, tags,
//     roots, and the newest signature among them. An entry with an invalid tag is dropped.
//   - An entry that is read from disk for another node has the leaf that the service has
//     signed. A file that is missing or damaged does not end the replica.
//   - An entry changes raft's configuration if and only if it writes the row that
//     records the change. The replica proposes a change to raft only when raft cannot
//     refuse it.
//   - Raft's own entry at an election gets its content from the new leader before it
//     is stored or sent: the transaction that creates the service at seqno 1, a signature
//     otherwise.
//
// Goroutines: Replica.Run is the replica goroutine. It starts the storage goroutine, the
// signing worker and the verifying worker; all end with its context. All decisions are in
// methods that the replica goroutine calls (order, step, tick, ready, sign), so that a
// simulation can call them instead.
//
// traps.md lists unexpected behaviour of the raft library, and how the code handles it.
//
// Reading order: replica.go, order.go, quota.go, ready.go, peers.go, view.go, message.go, ahead.go, membership.go,
// health.go, arriving.go, lagging.go, install.go, sign.go, commit.go, storage.go, store.go, reread.go,
// damage.go, wait.go. Then the timing rules: cadence.go, gather.go, hold.go, batching.go, clock.go.
package consensus
