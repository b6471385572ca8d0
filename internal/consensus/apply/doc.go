// Package apply applies single ledger entries to a node's state, and undoes them. Order
// turns an executed transaction into the bytes of its ledger entry, and updates the store
// and the tree. Receive and Install do the same from the bytes of an entry that another
// node ordered. Undo reverts both. The replica, recovery and verification all use this
// code.
//
// The package does not decide the order of entries; consensus does. It does not use the
// disk or the network.
//
// Invariants:
//   - The tree and the positions of chunks always match the end of the log. So does the
//     store of a primary; a follower's store matches raft's commit.
//   - Each entry has its own initialisation vector: its view and seqno.
//   - Entries at or before the last Commit are never undone.
//
// The package starts no goroutine. One goroutine calls everything except Prepare and
// Machine.Open. Reading order: prepare.go, machine.go, receive.go, chunk.go, due.go.
package apply
