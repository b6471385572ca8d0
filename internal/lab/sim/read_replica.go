package sim

import (
	"fmt"
	"slices"

	"synod"
)

// readReplicaEvery is the share of read replicas among the nodes that join later, in a service with read replicas.
const readReplicaEvery = 3

// isReadReplica reports whether the node with this name is a read replica, or will be one.
func (w *world) isReadReplica(name uint64) bool {
	voters, readReplicas := uint64(w.cfg.Nodes), uint64(w.cfg.ReadReplicas) //nolint:gosec // small
	return readReplicas > 0 && name > voters && (name <= voters+readReplicas || name%readReplicaEvery == 0)
}

// checkReadReplicas sees that no read replica asks for votes, leads, or is a voter for any node.
func (w *world) checkReadReplicas(n *node) error {
	if r := n.Role(); w.isReadReplica(n.name) && (r.Leading || r.Asking != 0) {
		return fmt.Errorf("read replica %d leads or asks for votes: %+v", n.name, r)
	}
	c := n.Peers().Configuration
	if slices.ContainsFunc(c.GetVoters(), w.isReadReplica) || slices.ContainsFunc(c.GetVotersOutgoing(), w.isReadReplica) {
		return fmt.Errorf("node %d counts a read replica as a voter: %s", n.name, c)
	}
	return nil
}

// readReplicasHave reports whether all running, trusted read replicas have committed an entry, and know the leader.
func (w *world) readReplicasHave(seqno synod.SeqNo) bool {
	l := w.leader()
	return l != nil && !slices.ContainsFunc(w.alive(), func(n *node) bool {
		return w.isReadReplica(n.name) && l.trusts(n.name, l.store.Compacted().SeqNo) && (n.Committed().SeqNo < seqno || n.Role().Leader != l.name)
	})
}
