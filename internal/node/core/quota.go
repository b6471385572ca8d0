package core

import (
	"slices"

	"synod"
	"synod/internal/consensus"
)

// Memory is what a node reports of itself, in bytes. Its host chooses the limit.
type Memory struct {
	Limit int64 // of the state
	State int64
}

// TooSmall reports whether the node lacks the memory for its state. It is false without a report.
func (m Memory) TooSmall() bool {
	return m.Limit > 0 && !consensus.Quota{Limit: m.Limit}.Holds(m.State)
}

// SetOwnQuota sets the quota of this node, if it is meant to vote. Call it before the replica runs.
func (r *Roster) SetOwnQuota(own consensus.Quota) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ownQuota = own
	r.updateQuota()
}

// NoteMemory records the report of another node, in place of its last one.
func (r *Roster) NoteMemory(id synod.NodeID, m Memory) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, known := r.nodes[id]; known {
		r.memory[id] = m
		r.updateQuota()
	}
}

// Memory returns the last report of a node, or zero if there was none.
func (r *Roster) Memory(id synod.NodeID) Memory {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.memory[id]
}

// TooSmall reports whether a node has said that it lacks the memory for the state, by raft's name.
func (r *Roster) TooSmall(name uint64) bool {
	id, _ := r.ByRaftID(name)
	return r.Memory(id).TooSmall()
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
		limit := r.memory[id].Limit
		if limit > 0 && (least.Limit == 0 || limit < least.Limit || limit == least.Limit && id < least.Node) {
			least = consensus.Quota{Limit: limit, Node: id}
		}
	}
	r.quota.Store(&least)
}
