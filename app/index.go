package app

import "synod"

// Index receives the committed writes to one map. Its state is lost when the process ends. Use
// it for reads only, not for decisions that all nodes have to share.
type Index struct {
	Name string // unique on the node
	Map  string
	// FromStart begins with the first transaction of the service: after a start, the node
	// reads the ledger in the background. Otherwise the index begins with new transactions.
	// Of the transactions up to Context.Horizon, it gets only the writes that are still in the state.
	FromStart bool
	// Apply receives the writes of each transaction to the map, in order. It must be fast,
	// because it can run on the goroutine that commits. It must not keep or change the
	// slices. If it panics, it continues with the next transaction.
	Apply func(id synod.TxID, writes []Write)
}

// Write is one change of a map.
type Write struct {
	Key     []byte
	Value   []byte // nil if Deleted
	Deleted bool
}
