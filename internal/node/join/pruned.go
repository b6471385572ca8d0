package join

import "synod"

// checkNotPruned refuses a new node that would need transactions that are gone.
func (a *Admission) checkNotPruned(in *joinRequest) error {
	var start synod.SeqNo
	if in.StartupSeqno != nil {
		start = synod.SeqNo(*in.StartupSeqno)
	}
	pruned := a.PrunedTo()
	if start >= pruned || a.catchesUp(in) {
		return nil
	}
	return synod.Errorf(400, synod.CodeStartupSeqnoIsOld,
		"Node requested to join from seqno %d, but the ledger is pruned up to %d. A snapshot at least as recent as %d must be used instead. %s",
		start, pruned, pruned, snapshotAdvice(in))
}

// fetchesTooEarly reports whether a node is of release 0.6.0, which asks for a snapshot only before it is trusted.
func (in *joinRequest) fetchesTooEarly() bool {
	return in.Synod != nil && in.Synod.Newest < fetchesWhenTrusted
}

// catchesUp reports whether a node may join although its log begins too early. A node of 0.6.0 was refused its snapshot.
// Once it is trusted, the primary offers it one, as to a node that was away. A node on hardware could not use that offer.
func (a *Admission) catchesUp(in *joinRequest) bool {
	return in.fetchesTooEarly() && !in.QuoteInfo.OnHardware() && !a.State.PrivateHidden()
}

func snapshotAdvice(in *joinRequest) string {
	if in.fetchesTooEarly() {
		return "Copy the primary's newest snapshot into the node's snapshots.directory: a node of 0.6.0 cannot fetch it from this service. Or start a node of the service's release."
	}
	return "Set command.join.fetch_recent_snapshot, or copy the primary's newest snapshot."
}
