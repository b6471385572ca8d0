// Package host implements [app.Node], the node as application handlers see it: committed
// transactions, their proofs, and indexes. Nodes and package apptest use it.
//
// It has no endpoints. Proofs and indexes cover committed transactions only.
//
// Indexes run on the goroutine that commits. Each key index has a goroutine that resumes it after a pause.
//
// Reading order: host.go, proof.go, index.go, keyfeed.go.
package host
