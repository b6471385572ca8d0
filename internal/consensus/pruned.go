package consensus

// Members can let old transactions go (node/retention). Raft then sees a log that begins after them, as it does on a
// node that joined from a snapshot, and helpLagging offers a snapshot to a node that needs more.

// followPruning moves the beginning of raft's log after the entries that the ledger has dropped.
func (r *Replica) followPruning() {
	// A file that was fetched from another node can be pruned further than this node has come.
	first := min(r.cfg.Log.PrunedTo(), r.Committed().SeqNo) + 1
	r.store.unpruned = first
	r.store.first = max(r.store.first, first)
	r.store.oldest = max(r.store.oldest, first)
}
