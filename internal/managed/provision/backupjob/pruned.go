package backupjob

import (
	"context"
	"errors"
	"slices"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/node/nodewire"
)

const (
	// changedTries bounds the attempts at a backup during which the nodes prune their files.
	changedTries = 5
	// With a period, the horizon moves all the time, and each new continuous backup is a whole copy. So one lasts for a
	// part of the period, within these bounds.
	renewalsPerPeriod = 4
	renewAfterMin     = time.Hour
	renewAfterMax     = 30 * 24 * time.Hour
)

// readRetention asks the primary, because the network's status may be older than a vote. Without a response, it returns
// what the status has.
func (r *Runner) readRetention(ctx context.Context, n model.Network) nodewire.Retention {
	var state nodewire.NodeState
	responded := r.sourceOf(n).askService(ctx, "/node/state", &state)
	if !responded || state.Retention == nil {
		return retentionOf(n)
	}
	return *state.Retention
}

func retentionOf(n model.Network) nodewire.Retention {
	s := n.Status.Retention.OrZero()
	return nodewire.Retention{Horizon: synod.SeqNo(s.Horizon), Erased: synod.SeqNo(s.Pruned), ErasedTime: s.PrunedTime}
}

// awaitPruning gives the primary some time to prune its files up to the present horizon, so that a backup does not get
// what is about to go. After that time the backup is made anyway: its manifest says how far it is erased.
func (r *Runner) awaitPruning(ctx context.Context, n model.Network) nodewire.Retention {
	now := r.readRetention(ctx, n)
	horizon := now.Horizon
	if now.Erased >= horizon || n.Status.RunningState != model.RunningActive {
		return now
	}
	_ = await(ctx, rotateTimeout, func() (bool, error) {
		now = r.readRetention(ctx, n)
		return now.Erased >= horizon, nil
	})
	return now
}

// setRetention tells a backup what it must know of a pruned ledger. The certificate does not show a sealed resume, so it
// asks where the service began. Without a response, it takes what the status has: the backup would otherwise keep a
// snapshot from before the last recovery, which nodes on hardware refuse.
func (r *Runner) setRetention(ctx context.Context, n model.Network, about *backup.About, from nodewire.Retention) {
	about.Horizon = from.Horizon
	about.Erased = backup.Erased{SeqNo: from.Erased, Time: from.ErasedTime}
	if from.Horizon == 0 {
		return
	}
	about.Origin = synod.SeqNo(n.Status.Retention.OrZero().Origin)
	var network nodewire.Network
	responded := r.sourceOf(n).askService(ctx, "/node/network", &network)
	if responded && network.CurrentServiceCreateTxID != nil {
		about.Origin = network.CurrentServiceCreateTxID.SeqNo
	}
}

// renewal is a continuous backup that is being copied, and will replace one with transactions that the nodes have erased.
// The earlier one grows meanwhile, because the copy may take hours. Afterwards it expires like one whose ledger was cut.
type renewal struct {
	name, replaces string
	triedAt        time.Time
}

// renewalDue reports whether a network should begin another continuous backup, or go on with that.
func (r *Runner) renewalDue(n model.Network) bool {
	state, voted := r.backupState(n.ID), n.Status.Retention
	present := state.continuous
	switch {
	case r.within(state.renewal.triedAt, continuousIdleEvery):
		return false
	case state.renewal.name != "":
		return true
	case !n.Desired.Backup.Continuous || voted == nil || !isOpen(n) || n.Status.RunningState != model.RunningActive:
		return false
	case present.record.Share == "" || voted.Pruned <= present.erased:
		return false
	case voted.PeriodSeconds == 0:
		return voted.Pruned >= voted.Horizon
	case present.erased < voted.UpTo && voted.Pruned >= voted.UpTo:
		return true
	}
	seconds := min(voted.PeriodSeconds/renewalsPerPeriod, int64(renewAfterMax/time.Second))
	return !r.within(present.createdAt, max(time.Duration(seconds)*time.Second, renewAfterMin))
}

// renewContinuous makes the first copy of the next continuous backup. The next round then finds and extends it.
func (r *Runner) renewContinuous(ctx context.Context, n model.Network) {
	guarded, cancel := progress.Watch(ctx, StalledAfter)
	defer cancel()
	err := r.copyRenewal(guarded, n)
	r.changeState(n.ID, func(s *backupState) {
		if err == nil {
			s.renewal = renewal{}
			s.continuous.chain = chain{}
		}
		s.renewal.triedAt = r.o.Now()
	})
	if err != nil && ctx.Err() == nil {
		r.o.Log.WarnContext(ctx, "failed to begin a continuous backup without the erased transactions; retrying", "network", n.ID.Name, "err", err.Error())
	}
}

func (r *Runner) copyRenewal(ctx context.Context, n model.Network) error {
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err != nil {
		return err
	}
	state := r.backupState(n.ID)
	next, present := state.renewal, state.continuous.record.Share
	if next.name != "" && (next.replaces != present || !n.Desired.Backup.Continuous) {
		return backup.DropPartial(ctx, st, next.name)
	}
	if next.name == "" {
		names, err := st.Dirs(ctx)
		if err != nil || presentChain(n, names) != present { // the next round finds the later one
			return err
		}
		first, err := continuousName(n)
		if err != nil {
			return err
		}
		next = renewal{name: chainName(first, newestChain(names, first)+1), replaces: present}
		r.changeState(n.ID, func(s *backupState) { s.renewal = next })
	}
	src, err := r.Files(ctx, n)
	if err != nil {
		return err
	}
	for try := 1; ; try++ {
		about := r.describeBackup(n)
		r.setRetention(ctx, n, &about, r.awaitPruning(ctx, n))
		about.Continuous = true
		about.Committed = synod.SeqNo(r.sourceOf(n).readCommit(ctx).seqno)
		about.Number = r.numbering(ctx, st, n.ID, next.name)
		_, err = backup.Append(ctx, st, next.name, src, about)
		if !errors.Is(err, nodefiles.ErrChanged) || try == changedTries {
			return err
		}
	}
}

// withoutRenewal removes the continuous backup that is not ready yet from the names in a network's store.
func (r *Runner) withoutRenewal(id model.NetworkID, names []string) []string {
	unready := r.backupState(id).renewal.name
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == unready })
}
