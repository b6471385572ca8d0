package consensus

// A read replica is a node that stays a learner for its whole life. It is in no set of voters, so
// nobody asks for its vote, and it never counts for a commit. The leader never waits for a
// read replica, and never hands over because of one (docs/internals/decisions/012-readers.md).

// isReadReplica reports whether the committed state says that a node is a read replica.
func (r *Replica) isReadReplica(id uint64) bool {
	return r.cfg.IsReadReplica != nil && r.cfg.IsReadReplica(id)
}

// forgetSilentLeader lets a read replica notice that it is cut off. A voter forgets its leader when
// it begins an election. A learner begins none, so raft would keep its last leader forever.
// The next message of a leader ends this state.
func (r *Replica) forgetSilentLeader() {
	if !r.cfg.ReadReplica {
		return
	}
	if leader := r.Role().Leader; leader != 0 && r.cfg.Now().Sub(r.heard[leader]) > r.cfg.ElectionTimeout {
		_ = r.raft.ForgetLeader() // a follower does not refuse this
	}
}
