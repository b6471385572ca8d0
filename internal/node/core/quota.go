package core

import (
	"slices"

	"synod"
	"synod/internal/consensus"
)

// SetOwnQuota sets the quota of this node, if it is meant to vote. Call it before the replica runs.
func (r *Roster) SetOwnQuota(own consensus.Quota) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ownQuota = own
	r.updateQuota()
}

// NoteLimit records the limit for the state that another node reports, in place of its last one.
func (r *Roster) NoteLimit(id synod.NodeID, limit int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, known := r.nodes[id]; known {
		r.limits[id] = limit
		r.updateQuota()
	}
}

// QuotaOf returns the quota of another node, by raft's name. It has no limit if the node has reported none.
func (r *Roster) QuotaOf(name uint64) consensus.Quota {
	r.mu.RLock()
	defer r.mu.RUnlock()
	id := r.names[name]
	return consensus.Quota{Limit: r.limits[id], Node: id}
}

// Quota returns the smallest known quota of a voter. Every write asks, so it is one atomic load.
func (r *Roster) Quota() consensus.Quota {
	if q := r.quota.Load(); q != nil {
		return *q
	}
	return consensus.Quota{}
}

// updateQuota counts a retired voter until it has left, and a silent one too: the quorum may need
// them. The caller holds mu.
func (r *Roster) updateQuota() {
	least, conf := r.ownQuota, r.Voters.Load()
	for _, name := range slices.Concat(conf.GetVoters(), conf.GetVotersOutgoing()) {
		id := r.names[name]
		limit := r.limits[id]
		if limit > 0 && (least.Limit == 0 || limit < least.Limit || limit == least.Limit && id < least.Node) {
			least = consensus.Quota{Limit: limit, Node: id}
		}
	}
	r.quota.Store(&least)
}
