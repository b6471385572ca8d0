// Package host implements [app.Node], the node as application handlers see it: committed
// transactions, their proofs, and indexes. Nodes and package apptest use it.
//
// It has no endpoints. Proofs and indexes cover committed transactions only.
//
// An [app.Index] runs on the goroutine that commits. Key indexes are recorded in the ledger, by package indexing,
// and so is the list of the transactions of governance. The key indexes share one goroutine, and the list has another.
//
// Reading order: host.go, proof.go, index.go, keysearch.go, governance.go, recorded.go.
package host
