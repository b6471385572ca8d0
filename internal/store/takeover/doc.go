// Package takeover gives a new node the ledger and the snapshots of a stopped one, without a second copy of
// what is committed. So a restart needs little free space, whatever the size of the ledger.
//
// Invariant: a new node shares files only under a committed name, by hard links. It renames and removes such files,
// and replaces a damaged one by a new file, but never opens one for writing. So the stopped node keeps all its signed
// entries, and a recovery that is interrupted can begin again from them.
//
// [Ledger] takes the files of one node, after [ShareOpen] if the disk may be nearly full. [Mend] adds those that only
// other nodes have.
//
// [Remains] says what a stopped node's ledger has, for those who decide whether it may be deleted.
//
// The package starts no goroutine.
package takeover
