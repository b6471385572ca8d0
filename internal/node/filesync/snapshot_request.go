package filesync

import (
	"context"
	"log/slog"
	"time"

	"synod"
	"synod/app"
	"synod/internal/node/core"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// triggerSnapshot makes a snapshot due at the signature after tx.
func triggerSnapshot(tx *kv.Tx, self synod.NodeID) error {
	tx.SetFlag(kv.FlagSnapshot)
	return putLogStart(tx, self)
}

// putLogStart repeats the recorded beginning of a node's log, because a transaction needs a write.
func putLogStart(tx *kv.Tx, node synod.NodeID) error {
	start, _ := core.Readable[synod.SeqNo](tx, tables.NodeStarts, string(node))
	return tables.PutJSON(tx, tables.NodeStarts, []byte(node), start)
}

// ServeCreateSnapshot triggers a snapshot for an operator, or for a trusted node that needs one to join. A follower
// redirects and does not forward, so that the interface which the client has reached decides.
func (s *FileServer) ServeCreateSnapshot(c *app.Context) error {
	switch {
	case !s.Listeners.Enables(c.Request.Interface, core.CreateSnapshots) && !s.Roster.OfTrustedNode(c.Request.ClientCert):
		return synod.Errorf(404, synod.CodeResourceNotFound,
			"This interface creates no snapshots: use an interface with %s in its enabled_operator_features.", core.CreateSnapshots)
	case s.State.Startup() != core.StatePartOfNetwork:
		return synod.Errorf(503, synod.CodeInvalidNodeState, "This node is still joining or recovering the service. Retry later.")
	case !s.Replica.Role().Leading:
		return s.Locator.RedirectToPrimary(c, "/node/snapshot:create")
	}
	return triggerSnapshot(c.Tx().(*kv.Tx), s.Self)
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

// RunSnapshotClock triggers snapshots by time. Followers watch the time too, so that an election
// does not begin a new interval.
func (s *FileServer) RunSnapshotClock(ctx context.Context) error {
	cfg := &s.Config.Snapshots
	clock := snapshotClock{interval: cfg.TimeInterval, countMin: synod.SeqNo(cfg.TxCountMin), at: time.Now()} //nolint:gosec // the configuration allows no negative count
	s.State.Watch(ctx, cfg.TimeInterval, func() {
		if !clock.due(time.Now(), recordedSnapshot(s.Store), s.Replica.Committed().SeqNo, s.Replica.Role().Leading) {
			return
		}
		err := s.Transact(func(tx *kv.Tx) error { return triggerSnapshot(tx, s.Self) })
		if err != nil && ctx.Err() == nil {
			clock.last = recordedSnapshot(s.Store)
			s.Log.LogAttrs(ctx, slog.LevelWarn, "failed to trigger a snapshot; retrying after snapshots.time_interval", slog.String("err", err.Error()))
		}
	})
	return nil
}

// recordedSnapshot returns the seqno of the newest snapshot whose digest is in the ledger, or 0.
func recordedSnapshot(store *kv.Store) synod.SeqNo {
	tx := store.Begin()
	defer tx.Release()
	evidence, _ := core.Readable[tables.SnapshotEvidence](tx, tables.Snapshots, string(tables.UnitKey()))
	return evidence.Version
}
