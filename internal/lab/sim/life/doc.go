// Package life kills a service with one node at each step of its disk in turn. After each
// kill, it checks that the service recovers with all committed transactions, or reports why
// it cannot. Kills cover the first transactions, writes, ends of chunks, snapshots, rekeys,
// and recoveries with shares and from sealed secrets. The package also changes every byte
// of a small ledger and of a small snapshot.
//
// Every third life prunes its ledger, behind a snapshot that it writes or fetches. After a kill,
// the state and every kept entry must be there, and nothing that the node has called erased.
// Seed 1, and every 102nd after it, kills one pruning at each of its steps in turn.
//
// It has no consensus (package sim has) and no interfaces. It calls the packages that a
// node calls at these steps, in the same order: apply and tree, ledger, snapshot, recovery,
// sealing, retention.
//
// The package starts no goroutine of its own. Reading order: life.go, service.go, back.go,
// prune.go, bug.go, flip.go.
package life
