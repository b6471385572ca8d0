package consensus

import (
	"context"
	"log/slog"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"synod"
)

// helpLagging helps a node that needs entries from before this leader's log. This can happen if
// the leader joined from a snapshot while the node was away, or if a ledger file is damaged.
// A voter whose log begins earlier takes over. If there is none, or if the node is a read replica,
// it is offered a snapshot.
func (r *Replica) helpLagging() {
	r.store.offer = synod.TxID{}
	if !r.leading || r.store.first == 1 || r.cfg.Begins == nil {
		return
	}
	if r.raft.BasicStatus().LeadTransferee != 0 {
		return
	}
	progress := r.progress()
	for _, id := range slices.Sorted(maps.Keys(progress)) {
		p := progress[id]
		if id == r.cfg.ID || p.Next >= uint64(r.store.first) && p.State != tracker.StateSnapshot {
			delete(r.lost, id)
			continue
		}
		if !p.RecentActive || !r.available(id) {
			continue
		}
		pruned := p.Next < uint64(r.store.unpruned) // the other voters drop the same entries
		if p.State != tracker.StateSnapshot && !r.isReadReplica(id) && !pruned {
			to := r.successor(true, func(voter uint64) bool { return voter != id && uint64(r.cfg.Begins(voter)) < p.Next })
			if to != 0 && r.mayHandOverFor(id) {
				r.raft.TransferLeader(to)
				return
			}
		}
		r.offer(id, p)
	}
}

// offer offers a snapshot to a node. If that has not helped after a while, it repeats the
// offer and requests a newer snapshot. The node may have stopped, or the first snapshot may
// be unusable.
func (r *Replica) offer(id uint64, p tracker.Progress) {
	if r.cfg.Offer == nil {
		return
	}
	now := r.cfg.Now()
	last, again := r.lost[id]
	again = again && !last.Before(r.led)
	late := now.Sub(last) >= offerEvery*r.cfg.ElectionTimeout
	if again && !late && p.State == tracker.StateSnapshot {
		return
	}
	at, ok := r.cfg.Offer(again && late)
	ok = ok && uint64(at.SeqNo)+1 >= uint64(r.store.first) && uint64(at.SeqNo) > p.Match
	if ok {
		r.store.offer = at
	}
	if again && !late {
		return
	}
	r.lost[id] = now
	if p.State == tracker.StateSnapshot {
		r.raft.ReportSnapshot(id, raft.SnapshotFailure)
	}
	r.cfg.Logger.LogAttrs(context.Background(), levelInfo, "node needs entries that no voter's log still holds; offering a snapshot",
		slog.Uint64("node", id), attrSeqNo(synod.SeqNo(p.Match+1)), slog.String("snapshot", at.String()))
}

// offerEvery is the number of election timeouts after which a node is offered a snapshot
// again.
const offerEvery = 2

// reaches reports whether a voter's log begins early enough for every node that this leader
// can help. Only available nodes count, and shortly after an election all nodes. Otherwise
// the voter would hand the leadership back. It would do so even if a file of this leader is
// damaged, because it cannot know that. Read replicas do not count. Nor do stalled nodes, which
// would keep a retired leader for as long as their disks hang.
func (r *Replica) reaches(voter uint64) bool {
	if r.cfg.Begins == nil {
		return true
	}
	begin := uint64(r.cfg.Begins(voter))
	early := r.cfg.Now().Sub(r.led) <= heardLately*r.cfg.MessageTimeout
	for id, p := range r.progress() {
		counts := (early || r.available(id)) && r.stalledFor(id) == 0
		if id != voter && counts && p.Match < begin && p.Next >= uint64(r.store.oldest) && !r.isReadReplica(id) {
			return false
		}
	}
	return true
}
