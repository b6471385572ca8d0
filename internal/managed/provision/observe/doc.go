// Package observe reads the state of a network from its nodes into a [plan.Observed], and turns it into the
// status of nodes. It changes nothing in the network.
//
// A [Watcher] remembers between two observations which nodes did not respond and since when, and what is
// read only at intervals: certificates, evidence, the start of each ledger, the machines.
//
// Invariant: a node can write anything into its own row. Only the driver's IDs prove that this server
// started it.
//
// Goroutines: one goroutine uses a Watcher. It asks all nodes at once, and waits for them.
//
// Reading order: watcher.go, nodes.go, governance.go, history.go, status.go.
package observe
