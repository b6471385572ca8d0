package join

import "synod"

// checkNotPruned refuses a new node that would need transactions that are gone.
func (a *Admission) checkNotPruned(in *joinRequest) error {
	var start synod.SeqNo
	if in.StartupSeqno != nil {
		start = synod.SeqNo(*in.StartupSeqno)
	}
	pruned := a.PrunedTo()
	if start >= pruned {
		return nil
	}
	return synod.Errorf(400, synod.CodeStartupSeqnoIsOld,
		"Node requested to join from seqno %d, but the ledger is pruned up to %d. A snapshot at least as recent as %d must be used instead: "+
			"set command.join.fetch_recent_snapshot, or copy the primary's newest snapshot.", start, pruned, pruned)
}
