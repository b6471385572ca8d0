package backupjob

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/base/ctxtime"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/release"
)

const (
	// scheduleEvery is the time between two checks for due work.
	scheduleEvery = 2 * time.Second
	// firstWithin is the age up to which a network without a backup raises no warning.
	firstWithin = 2 * time.Minute
	// unhurriedFirstAfter is the age of a network at its first backup, if that is not urgent. A backup at once would have
	// no data, and would put its proposals between the founders' first steps.
	unhurriedFirstAfter = 15 * time.Minute
	// scriptGap is how long a backup ahead of the schedule waits after an operation other than the creation. That may
	// be one of a script, whose next one would end the backup.
	scriptGap = 15 * time.Second
	// scheduler is the caller in the records of the backups that the server starts itself.
	scheduler = "schedule"
	// The pause between two of them doubles with each one in retryWindow, up to retryAfter. operationsSeen is the
	// number of operations that are searched for them.
	retryWindow    = 2 * time.Hour
	retryAfter     = 15 * time.Minute
	operationsSeen = 50
)

// Run makes and checks the backups of all networks until the context ends. Each continuous backup and each survey has
// its own goroutine, so that a store that does not respond delays only one network.
func (r *Runner) Run(ctx context.Context) {
	var copying, renewing, surveying, searching, expiring tasks
	var expiredAt time.Time
	defer expiring.all.Wait()
	defer renewing.all.Wait()
	defer searching.all.Wait()
	defer copying.all.Wait()
	defer surveying.all.Wait()
	for ctxtime.Sleep(ctx, scheduleEvery) == nil {
		networks, err := r.o.Store.Networks(ctx, model.Filter{})
		if err != nil {
			r.o.Log.ErrorContext(ctx, "failed to read networks", "err", err.Error())
			continue
		}
		if r.o.Deleted != nil && !r.within(expiredAt, expireEvery) {
			expiredAt = r.o.Now()
			expiring.start(model.NetworkID{}, func() { r.expireFinal(ctx, networks) })
		}
		for _, n := range networks {
			if n.Desired.Deleted || n.Status.MadeAt.IsZero() {
				continue
			}
			if r.continuousDue(n) && !r.hasOldNodes(n) {
				copying.start(n.ID, func() { r.copyContinuous(ctx, n) })
			}
			if r.renewalDue(n) {
				renewing.start(n.ID, func() { r.renewContinuous(ctx, n) })
			}
			if r.searchDue(n) {
				searching.start(n.ID, func() { r.searchStores(ctx, n) })
			}
			if r.surveyDue(n) {
				surveying.start(n.ID, func() { r.surveyStore(ctx, n) })
			}
			if r.due(n) && !r.hasOldNodes(n) && r.rested(ctx, n) {
				r.startScheduled(ctx, n)
			}
		}
	}
}

// tasks runs at most one function at a time for each network.
type tasks struct {
	all     sync.WaitGroup
	running sync.Map // by the key of the network
}

func (t *tasks) start(id model.NetworkID, do func()) {
	if _, busy := t.running.LoadOrStore(id.Key(), true); busy {
		return
	}
	// Goroutine: runs do, which ends early with Run's context, or if it stalls. Run waits.
	t.all.Go(func() {
		defer t.running.Delete(id.Key())
		do()
	})
}

// due reports whether a network needs a whole backup: by its schedule, or because the newest one is damaged or has failed.
func (r *Runner) due(n model.Network) bool {
	state := r.backupState(n.ID)
	every, found := n.Desired.Backup.Every, state.survey
	// A recovery takes no writes, and members may yet refuse its ledger. Backups of it must not displace earlier ones.
	if n.Status.RunningState != model.RunningActive {
		return false
	}
	last := n.Status.LastWholeBackup
	if found.covers(n) && isOpen(n) { // before the service opens, another backup would be no better
		if found.unusable.Damage != "" {
			return true
		}
		last = found.whole.At
	}
	if every == 0 || r.within(n.Status.MadeAt, firstAfter(n)) {
		return false
	}
	if last.IsZero() && isOpen(n) {
		return true
	}
	// A corrected clock or a longer period can make the last backup recent again. Only a success ends the alert.
	if state.failure != "" {
		return true
	}
	now := r.o.Now()
	return model.Postdated(last, now) || now.Sub(cmp.Or(last, n.Status.MadeAt)) >= every
}

// firstAfter returns the age before which a network gets no scheduled backup. The first one is urgent if the policy may
// lose less than a day, or if it has to show that a chosen store works.
func firstAfter(n model.Network) time.Duration {
	p := n.Desired.Backup
	if p.Continuous || p.Every < 24*time.Hour || p.Target != "" {
		return 0
	}
	return unhurriedFirstAfter
}

// hasOldNodes reports whether a backup would send proposals to nodes that are too old. Right after the server's start,
// the conditions do not say so yet.
func (r *Runner) hasOldNodes(n model.Network) bool {
	return slices.ContainsFunc(n.Status.Nodes, func(node model.NodeStatus) bool {
		return node.Release != "" && release.IsTooOld(r.o.Releases, node.Release, n)
	})
}

// rested reports whether the pause after the server's last backup is over. Without it, a store that fails, or damages
// each backup, would get one after another.
func (r *Runner) rested(ctx context.Context, n model.Network) bool {
	operations, err := r.o.Store.Operations(ctx, n.ID, operationsSeen)
	if err != nil {
		r.o.Log.ErrorContext(ctx, "failed to read operations", "network", n.ID.Name, "err", err.Error())
		return false
	}
	justEnded := func(op model.Operation) bool { return op.Kind != model.KindCreate && r.within(op.EndedAt, scriptGap) }
	if r.aheadOfSchedule(n) && slices.ContainsFunc(operations, justEnded) {
		return false
	}
	recent := slices.DeleteFunc(operations, func(op model.Operation) bool {
		return op.Kind != model.KindBackup || op.RequestedBy != scheduler || !r.within(op.StartedAt, retryWindow)
	})
	pause := backoff.Pause(len(recent), scheduleEvery, retryAfter)
	if every := n.Desired.Backup.Every; every > 0 {
		pause = min(pause, every)
	}
	return !slices.ContainsFunc(recent, func(op model.Operation) bool { return r.within(op.StartedAt, pause) })
}

// aheadOfSchedule reports whether a backup is due only because the store has none: it is the first, or the last was deleted.
func (r *Runner) aheadOfSchedule(n model.Network) bool {
	last := cmp.Or(n.Status.LastWholeBackup, n.Status.MadeAt)
	return r.within(last, n.Desired.Backup.Every) && r.backupState(n.ID).survey.unusable.Damage == ""
}

func (r *Runner) startScheduled(ctx context.Context, n model.Network) {
	// Without a schedule, this replaces a backup that a user has made, and no retention may delete it.
	input, err := json.Marshal(model.BackupInput{Scheduled: n.Desired.Backup.Every > 0, Early: r.aheadOfSchedule(n)})
	if err != nil {
		return
	}
	op := model.Operation{Network: n.ID, Kind: model.KindBackup, Input: input, RequestedBy: scheduler}
	err = r.o.Store.StartOperation(ctx, &op)
	if err != nil && !errors.As(err, new(*model.Error)) { // while another operation runs, the backup stays due
		r.o.Log.ErrorContext(ctx, "failed to start scheduled backup", "network", n.ID.Name, "err", err.Error())
	}
}
