// Package nodefiles lists and reads the ledger files and snapshots of a network's nodes: over HTTPS while they run, or
// from their disks. It also chooses the disk from which a service should be recovered.
//
// It decrypts nothing, and does not decide whether a ledger can be trusted. A copy of a running node's file has no name
// on this machine's disk, so it disappears with the process. The package starts no goroutine of its own.
//
// Reading order: source.go, excerpt.go (a source and its files); nodes.go, nodes_list.go, nodes_known.go, nodes_prefix.go,
// nodes_ask.go (running nodes); tip.go, damaged.go, disks.go (the ledger to recover from).
package nodefiles
