package node

import (
	"context"
	"log/slog"
	"time"

	"synod"
	"synod/app"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// triggerSnapshot makes a snapshot due at the signature after tx. A transaction needs a write,
// so it repeats the recorded beginning of this node's log.
func (b *base) triggerSnapshot(tx *kv.Tx) error {
	start, _ := readable[synod.SeqNo](tx, tables.NodeStarts, string(b.id.node))
	tx.SetFlag(kv.FlagSnapshot)
	return tables.PutJSON(tx, tables.NodeStarts, []byte(b.id.node), start)
}

// apiCreateSnapshot triggers a snapshot for an operator. A backup redirects and does not
// forward, so that the interface which the client has reached decides.
func (n *Node) apiCreateSnapshot(c *app.Context) error {
	switch {
	case !n.listeners.enables(c.Request.Interface, createSnapshots):
		return synod.Errorf(404, synod.CodeResourceNotFound,
			"This interface creates no snapshots: use an interface with %s in its enabled_operator_features.", createSnapshots)
	case *n.ready.state.Load() != statePartOfNetwork:
		return synod.Errorf(503, synod.CodeInvalidNodeState, "This node is still joining or recovering the service. Retry later.")
	case !n.replica.Role().Leading:
		return n.redirectToPrimary(c, "/node/snapshot:create")
	}
	return n.triggerSnapshot(c.Tx().(*kv.Tx))
}

// recordedSnapshot returns the seqno of the newest snapshot whose digest is in the ledger, or 0.
func (b *base) recordedSnapshot() synod.SeqNo {
	tx := b.store.Begin()
	defer tx.Release()
	evidence, _ := readable[tables.SnapshotEvidence](tx, tables.Snapshots, string(tables.UnitKey()))
	return evidence.Version
}

// snapshotClock decides when a snapshot is due by snapshots.time_interval.
type snapshotClock struct {
	interval time.Duration
	countMin synod.SeqNo

	last synod.SeqNo // of the newest snapshot, also if it is only triggered
	at   time.Time   // when last changed
}

// due reports whether to trigger a snapshot now. It then counts that snapshot as taken.
func (k *snapshotClock) due(now time.Time, recorded, committed synod.SeqNo, leading bool) bool {
	if recorded > k.last {
		k.last, k.at = recorded, now
	}
	if !leading || now.Sub(k.at) < k.interval || committed <= k.last+k.countMin {
		return false
	}
	const trigger = 2 // entries: the transaction, and its signature
	k.last, k.at = committed+trigger, now
	return true
}

// runSnapshotClock triggers snapshots by time. Backups watch the time too, so that an election
// does not begin a new interval.
func (n *Node) runSnapshotClock(ctx context.Context) error {
	cfg := &n.cfg.Snapshots
	clock := snapshotClock{interval: cfg.TimeInterval, countMin: synod.SeqNo(cfg.TxCountMin), at: time.Now()}
	n.ready.watch(ctx, cfg.TimeInterval, func() {
		if !clock.due(time.Now(), n.recordedSnapshot(), n.replica.Committed().SeqNo, n.replica.Role().Leading) {
			return
		}
		if err := n.transact(n.triggerSnapshot); err != nil && ctx.Err() == nil {
			clock.last = n.recordedSnapshot()
			n.log.LogAttrs(ctx, slog.LevelWarn, "failed to trigger a snapshot; retrying after snapshots.time_interval", slog.String("err", err.Error()))
		}
	})
	return nil
}
