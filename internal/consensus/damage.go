package consensus

import (
	"context"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// damage is the newest place where the ledger files did not have the entries that another node
// needed. Until they have them again, raft is told that the log begins after this place, and
// helpLagging helps the nodes that need more.
type damage struct {
	span   span // the read that failed
	reason string
	tried  time.Time
	handed map[uint64]bool // nodes for which this replica has handed over because of it
}

// Damaged reports whether another node needed entries that are missing or damaged in this node's
// ledger files, and they still are.
func (r *Replica) Damaged() bool { return r.damage.Load() != nil }

// oldEntries returns entries for raft that are no longer in memory. Raft panics at any error but
// ErrCompacted.
func (r *Replica) oldEntries(s span) ([]*pb.Entry, error) {
	entries, at, err := r.reread(s)
	if err == nil {
		return entries, nil
	}
	r.followPruning()
	if s.from < r.store.unpruned {
		return nil, raft.ErrCompacted // pruned since the last tick, which is no damage
	}
	r.cfg.Log.Suspect(at)
	if was := r.damage.Load(); was == nil || was.reason != err.Error() {
		r.cfg.Logger.LogAttrs(context.Background(), levelFail,
			"a ledger file that another node needs is missing or damaged; replace it by the copy of another node or a backup", attrErr(err))
	}
	r.damage.Store(&damage{span: s, reason: err.Error(), tried: r.cfg.Now(), handed: map[uint64]bool{}})
	r.store.first = min(at, r.applied.SeqNo) + 1
	return nil, raft.ErrCompacted
}

// retryDamaged repeats the read that failed, once in an election timeout. The operator may have
// replaced the file, or the error may have passed.
func (r *Replica) retryDamaged() {
	d := r.damage.Load()
	if d == nil || r.cfg.Now().Sub(d.tried) < r.cfg.ElectionTimeout {
		return
	}
	d.tried, r.oldLeaves = r.cfg.Now(), nil
	r.cfg.Log.Forget()
	// Entries that were pruned in the meantime are no longer missed.
	rest := d.span
	rest.from = max(rest.from, r.store.unpruned)
	if rest.from <= rest.to {
		if _, _, err := r.reread(rest); err != nil {
			return
		}
	}
	r.damage.Store(nil)
	r.store.first = r.store.oldest
	r.cfg.Logger.LogAttrs(context.Background(), levelInfo, "the ledger file can be read again", attrSeqNo(d.span.from))
	for id, p := range r.progress() {
		if p.State == tracker.StateSnapshot { // raft would send no entries until it has taken the snapshot
			r.raft.ReportSnapshot(id, raft.SnapshotFailure)
		}
	}
}

// mayHandOverFor reports whether helpLagging may hand over for a node. No node knows of the damage of
// another one, so two could hand over to each other forever. Each tries it once for a node.
func (r *Replica) mayHandOverFor(id uint64) bool {
	d := r.damage.Load()
	if d == nil {
		return true
	}
	again := d.handed[id]
	d.handed[id] = true
	return !again
}
