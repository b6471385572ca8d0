package join

import (
	"synod"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// checkKnowsHorizon refuses a node of an earlier release once the horizon has moved. It would keep and serve what members have let go.
func checkKnowsHorizon(state tree.State, in *joinRequest) error {
	_, moved := state.VersionOfPreviousWrite(tables.Horizon, tables.UnitKey())
	if !moved || in.Synod != nil && in.Synod.Newest >= joinRetention {
		return nil
	}
	return synod.Errorf(400, synod.CodeInvalidInput,
		"Members have let old transactions go, which the node's release does not support: use a newer release.")
}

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
