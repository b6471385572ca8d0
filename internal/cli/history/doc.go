// Package history finds out which nodes have the ledger's earlier entries. It words what voters read before
// the last such node leaves (removal.go), and what synod status says afterwards (gap.go).
// It also finds out which entries the nodes have deleted by a vote (erasure.go).
//
// No table has this, so it asks each node (nodes.go). It guards against accidents, and believes what a node says.
// Its goroutines end before its functions return.
package history
