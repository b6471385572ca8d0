package provision

import (
	"cmp"
	"context"
	"errors"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/observe"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

// reportStatus stores the observed state as the status of the network.
func (w *worker) reportStatus(ctx context.Context, steps []plan.Step) {
	s := &w.net.Status
	o := w.seen
	w.followIncident(ctx, s.Nodes, steps)
	if o.Service.Known {
		w.recordIdentity(o)
		w.recordLeak(o)
		s.ServiceStatus = string(o.Service.Status)
	}
	if o.Service.Status == tables.ServiceOpen {
		recordForks(s, o.Service.Origin)
	}
	if o.Service.Known || !o.AnyAlive() {
		s.Nodes = w.watcher.StatusOf(o)
		if w.net.Desired.RunningState == model.RunningPaused {
			observe.MarkPaused(s.Nodes)
		}
	} else {
		s.Nodes = observe.MarkLost(o, s.Nodes)
	}
	w.recordRelease()
	w.recordEndOfUpgrade()
	if w.m.o.IdentityURI != nil {
		s.IdentityServiceURI = w.m.o.IdentityURI(w.id)
	}
	s.RunningState = w.runningState()
	if w.op != nil {
		switch {
		case w.net.Desired.Deleted:
			s.ProvisioningState = model.StateDeleting
		case s.MadeAt.IsZero():
			s.ProvisioningState = model.StateCreating
		default:
			s.ProvisioningState = model.StateUpdating
		}
	}
	newest, _ := w.release("")
	if present, known := w.release(o.Target); known && !newest.NewerThan(present) {
		newest = release.Release{}
	}
	s.Conditions = plan.Conditions(s.Conditions, w.net.Desired, *o, steps, newest.Name)
	s.Conditions = plan.WithStall(s.Conditions, cmp.Or(o.OldNodesStall(), w.failing.stall()), o.Now)
	w.reportReboot(steps)
	w.logHost(ctx)
	w.m.backups.Report(&w.net)
	w.m.backups.ReportErasure(&w.net, o.HasOldDisks)
	if o.Service.Known && !o.Restoring {
		w.m.backups.DropStage(ctx, w.id)
	}
	s.ObservedRevision = w.net.Revision
	s.ObservedAt = o.Now.UTC()
	if s.MadeAt.IsZero() && plan.NothingToDo(steps) && o.Service.Known && !w.net.Desired.Deleted {
		s.MadeAt = o.Now.UTC()
	}
	if err := w.putStatusUnlessStale(ctx); err != nil {
		w.logError(ctx, "failed to store network status", err)
	}
}

// putStatus stores the status.
func (w *worker) putStatus(ctx context.Context) error {
	w.storing.Lock()
	defer w.storing.Unlock()
	return w.m.o.Store.PutStatus(ctx, w.id, w.net.Status)
}

// putStatusUnlessStale stores the status, unless the network is gone or a user has started an operation meanwhile.
func (w *worker) putStatusUnlessStale(ctx context.Context) (err error) {
	w.storing.Lock()
	defer w.storing.Unlock()
	if w.op == nil {
		err = w.m.o.Store.PutStatusUnlessChanged(ctx, w.net)
	} else {
		err = w.m.o.Store.PutStatus(ctx, w.id, w.net.Status)
	}
	if errors.Is(err, model.ErrNotFound) {
		return nil
	}
	return err
}

// recordIdentity stores the service's certificate. If its key is new, the earlier certificate moves
// to the previous identities.
func (w *worker) recordIdentity(o *plan.Observed) {
	s := &w.net.Status
	if s.ServiceCertificate == o.Service.Certificate {
		return
	}
	if s.ServiceCertificate != "" && (!o.Fresh || s.RestoredBy != "") && !identity.SameKey(s.ServiceCertificate, o.Service.Certificate) {
		recovered := w.previousIdentity()
		w.recordPreviousIdentity(o.Now)
		// Members and the next recovery use the last previous identity, so one that never opened must not
		// be last. The node has to agree, because a service can open while the server is down.
		if !identity.SameKey(recovered, s.ServiceCertificate) && identity.SameKey(recovered, o.Service.Recovers) {
			s.PreviousIdentities = append(s.PreviousIdentities, model.Identity{Certificate: recovered, Until: o.Now.UTC()})
		}
	}
	s.ServiceCertificate = o.Service.Certificate
}

// recordPreviousIdentity adds the present identity to the previous ones.
func (w *worker) recordPreviousIdentity(now time.Time) {
	s := &w.net.Status
	from := s.MadeAt
	if n := len(s.PreviousIdentities); n > 0 {
		from = s.PreviousIdentities[n-1].Until
	}
	if from.IsZero() && w.undeletes() {
		from = w.net.CreatedAt // without a time, the service would not count as the network's own
	}
	s.PreviousIdentities = append(s.PreviousIdentities, model.Identity{Certificate: s.ServiceCertificate, From: from, Until: now.UTC()})
}

func (w *worker) runningState() string {
	running := w.seen.AnyAlive()
	switch {
	case w.net.Desired.RunningState == model.RunningPaused && running:
		return model.RunningPausing
	case w.net.Desired.RunningState == model.RunningPaused:
		return model.RunningPaused
	case !w.seen.Service.Known && !w.net.Status.MadeAt.IsZero(), w.seen.Service.Status == tables.ServiceRecovering, w.seen.Service.Status == tables.ServiceWaitingForRecoveryShares:
		return model.RunningResuming
	}
	return model.RunningActive
}
