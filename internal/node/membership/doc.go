// Package membership connects a node's replica to the other nodes. Keeper keeps raft's configuration
// and the table of nodes consistent, on a goroutine of its own. Peers carries raft's messages, and
// drops those that a sender may not send. Signer chooses signatures that all nodes can read.
//
// Reading order: membership.go, peers.go, memory.go, signatures.go.
package membership
