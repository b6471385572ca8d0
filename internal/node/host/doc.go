// Package host implements [app.Node], the node as application handlers see it: committed
// transactions, their proofs, and indexes. Nodes and package apptest use it.
//
// It has no endpoints. Proofs and indexes cover committed transactions only.
//
// Indexes run on the goroutine that commits. Key indexes with a version are recorded in the ledger, by package
// indexing, and so is the list of the transactions of governance. A key index without a version is built after each
// start, in files of package keyindex. Each of these has a goroutine.
//
// Reading order: host.go, proof.go, index.go, keysearch.go, governance.go, recorded.go, keyfeed.go.
package host
