package core

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Each founding, recovery and resume begins with one voter, which commits alone. A user would get a receipt for
// a write that the loss of one disk undoes. So users' writes wait until a majority of the intended nodes vote.
//
// With seats, members have chosen that number, and it holds at all times. Without, the first node can state it,
// and that of a sealed resume does so by itself.
// That holds only until it is first met (tables.RaftConfig.AwaitsVoters), so a service can later shrink freely.

// WritesWait returns nil unless users' writes must wait. Every write asks, so it is one atomic load.
func (r *Roster) WritesWait() *nodewire.WritesWait { return r.writesWait.Load() }

// ApplySeats handles a committed change of the table of seats.
func (r *Roster) ApplySeats(w kv.MapWrites) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, row := range w.Writes {
		r.seats[string(row.Key)] = true
	}
	for _, key := range w.Removes {
		delete(r.seats, string(key))
	}
	r.updateWritesWait()
}

// ApplyConfiguration handles a committed change of raft's configuration. conf is the row's ConfState.
func (r *Roster) ApplyConfiguration(row tables.RaftConfig, conf *pb.ConfState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Voters.Store(conf)
	r.updateQuota()
	r.statedBy = ""
	if row.AwaitsVoters {
		r.statedBy = row.Founder
	}
	r.updateWritesWait()
}

// updateWritesWait uses only committed state, so no election undoes the end of a wait. The caller holds mu.
func (r *Roster) updateWritesWait() {
	wait := &nodewire.WritesWait{Intended: len(r.seats)}
	if wait.Intended == 0 {
		wait.StatedBy = r.statedBy
		wait.Intended = statedVoters(r.nodes[r.statedBy])
	}
	wait.Needed = majorityOf(wait.Intended)
	// Retired voters and the outgoing half of a joint configuration do not count: they may be gone before a
	// write commits. The incoming half counts at once, because each commit already needs its majority.
	stays := r.Membership()
	for _, name := range r.Voters.Load().GetVoters() {
		if stays[name] {
			wait.Voting++
		}
	}
	if wait.Intended <= 1 || wait.Voting >= wait.Needed {
		wait = nil
	}
	r.writesWait.Store(wait)
}

// AwaitsVoters reports whether a number of voters is no majority of those that the row's founder has stated.
func AwaitsVoters(tx *kv.Tx, row tables.RaftConfig, voters int) bool {
	founder, _ := Readable[tables.NodeInfo](tx, tables.Nodes, string(row.Founder))
	return voters < majorityOf(statedVoters(founder))
}

// AwaitedVoters returns the number that the founder has stated, or 0 once a majority of that number has voted.
func AwaitedVoters(tx *kv.Tx) int {
	row, _ := Readable[tables.RaftConfig](tx, tables.Raft, string(tables.UnitKey()))
	if !row.AwaitsVoters {
		return 0
	}
	founder, _ := Readable[tables.NodeInfo](tx, tables.Nodes, string(row.Founder))
	return statedVoters(founder)
}

func statedVoters(info tables.NodeInfo) int {
	// A node does not start with a wrong value. A proposal that sets one could as well remove the key.
	count, _ := tables.IntendedVoters(info.NodeData)
	return count
}

func majorityOf(count int) int { return count/2 + 1 }
