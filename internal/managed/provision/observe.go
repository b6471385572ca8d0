package provision

import (
	"context"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/node/nodewire/erasure"
)

// observe reads the state of the network and its nodes into w.seen.
func (w *worker) observe(ctx context.Context) error {
	w.disksUnknown = true
	nodes, err := w.m.o.Driver.Nodes(ctx, w.name)
	if err != nil {
		return err
	}
	w.adoptUnmarked(nodes)
	o := &plan.Observed{Now: w.m.o.Now(), CreatedAt: w.net.CreatedAt, Fresh: w.isFresh(nodes), Target: w.targetRelease()}
	o.StatusLost = o.Fresh && len(nodes) == 0 && w.hasLostStatus()
	if rel, ok := w.release(o.Target); ok {
		o.TargetKnown, o.TargetCode = true, rel.Code()
	}
	o.TargetTooOld = w.refuseTarget(o.Target)
	o.LeavesOldRelease = w.net.Status.Release != "" && w.isTooOld(w.net.Status.Release)
	o.Lifetimes = w.m.o.Lifetimes
	o.WatchMembers = w.net.Desired.Kind == model.KindLedger
	startedEmpty := w.net.Status.RestoredBy == "" && w.net.Desired.RestoreFrom == nil && !w.net.Desired.Deleted
	if o.KeptReason, o.KeptMessage, err = w.m.o.Driver.KeptDisks(ctx, w.name, startedEmpty); err != nil {
		return err
	}
	o.OwesFinalBackup, err = w.owesFinalBackup(ctx)
	if err != nil {
		return err
	}
	o.OpenRefused, o.SetAside, o.NotJoined = w.openRefused, w.net.Status.SetAside, w.notJoined
	o.Retention, o.Erases = w.net.Status.Retention, erasure.SubjectOf(w.net.Desired.Kind == model.KindLedger)
	o.HasOldDisks = true // until the driver has told
	if w.m.o.LogExport != nil {
		o.ExportsLogs, o.LogsError = true, w.m.o.LogExport(w.id.Name)
	}
	o.LoweringFailed = time.Since(w.loweringFailed) < lowerAgainAfter
	o.Host = w.observeHost(ctx)
	o.WasRecovering = w.wasRecovering()
	o.Restored = w.op != nil && w.op.Kind == model.KindRestore && !w.restoring()
	if w.op != nil && w.op.Kind == model.KindRecover {
		o.Recovering = w.op.StartedAt
	}
	if _, ok := w.release(w.net.Status.Release); ok {
		o.Runs = w.net.Status.Release
	}
	if o.Restoring = w.restoring(); o.Restoring {
		s, ok := w.m.backups.Staged(w.id)
		o.Staged = ok && s.Operation == w.op.ID
	}
	o.Changing = w.op != nil && (w.op.Kind == model.KindUpdate || w.op.Kind == model.KindUpgrade)
	o.Replacing = w.replacement()
	o.Upgrading = w.isUpgrading(o.Target) && !w.keepPolicy
	_, enclosed := w.m.o.Driver.(driver.Enclosed)
	o.Local = !enclosed && !w.m.backups.RemoteDisks()
	if err := w.watcher.ReadMachines(ctx, w.m.o.Driver, w.name, o); err != nil {
		w.logError(ctx, "failed to list machines", err)
	}
	w.recallStatus(o)
	w.seen = o
	w.disksUnknown = false
	for _, n := range nodes {
		o.Nodes = append(o.Nodes, plan.NodeView{Node: n, Found: w.isFound(n)})
	}
	w.markOldNodes(o)
	if o.HasFoundDisks() {
		return nil // until a person has decided, this server does not act on their service, even if it runs
	}
	w.watcher.Recall(w.net.Status.Nodes)
	known := w.net.Status.ServiceCertificate
	if o.Fresh {
		known = ""
	}
	c := w.watcher.Observe(ctx, known, o)
	w.routing.Update(ctx, o) // first, because clients may be waiting
	err = w.observeVersions(ctx, o)
	if err != nil {
		return err
	}
	err = w.observeDisks(ctx, o)
	if err != nil {
		return err
	}
	if o.HasOldNodes() {
		w.stopJobs()
		w.watcher.ReadCertificates(ctx, o) // nobody renews them, so users must see when they end
		return ctx.Err()
	}
	o.MayBeCopy = w.mayBeCopy()
	w.watcher.ReadMetrics(ctx, o)
	w.followJobs(ctx)
	w.watcher.ReadProgress(ctx, w.m.o.Driver, w.name, o)
	w.watcher.ReadFreeSpace(ctx, o)
	w.observeHeadroom(ctx, o)
	err = w.observeErasure(ctx, o)
	if err != nil {
		return err
	}
	if c != nil && o.Service.Primary != "" {
		err = w.keepDropped(ctx, c)
		if err != nil {
			return err
		}
		w.watcher.ReadCertificates(ctx, o)
		w.watcher.ReadHistory(ctx, o)
		w.net.Status.Retention = o.Retention
		w.recordShare(ctx, c)
		if err := w.watcher.ReadMembers(ctx, c, o); err != nil {
			return err
		}
		if err := w.watcher.ReadPolicy(ctx, c, o); err != nil {
			return err
		}
		w.observeTrust(ctx, c)
		w.observeReboot(ctx, c)
		w.watcher.ReadEnding(ctx, c, o)
	}
	return ctx.Err() // to an interrupted observation, healthy nodes look as if they did not respond
}

// observeHeadroom only logs its errors, because no step depends on the growth or on the machine's memory.
func (w *worker) observeHeadroom(ctx context.Context, o *plan.Observed) {
	if w.m.o.Sizes != nil && !w.sizesRecalled {
		past, err := w.m.o.Sizes(w.net, time.Now())
		if err != nil {
			w.logError(ctx, "failed to read the network's growth", err)
		}
		w.watcher.RecallSizes(past)
		w.sizesRecalled = true
	}
	if err := w.watcher.ReadHeadroom(ctx, w.m.o.Driver, o); err != nil {
		w.logError(ctx, "failed to count the memory of all nodes", err)
	}
}

// release returns what the network's nodes run with a release. It reports false for a release that is too old.
func (w *worker) release(name string) (release.Release, bool) {
	if w.isTooOld(name) {
		return release.Release{}, false
	}
	return release.Find(w.m.o.Releases, name, w.net.Desired.Kind)
}

// targetRelease returns the release that the network's nodes should run: the desired one, else the
// one that they run, else the server's own. It skips a release that is too old.
func (w *worker) targetRelease() string {
	for _, name := range []string{w.net.Desired.Release, w.net.Status.Release} {
		if name != "" && !w.isTooOld(name) {
			return name
		}
	}
	if rel, ok := w.m.o.Releases.Get(""); ok {
		return rel.Name
	}
	return ""
}

// explain adds to the steps for nodes that do not respond or join what is known about the cause. It asks the
// driver once for each step, before the node and its log are removed.
func (w *worker) explain(ctx context.Context, steps []plan.Step) {
	explained := map[string]string{}
	for i, s := range steps {
		if s.Reason != plan.ReasonNoResponse && s.Reason != plan.ReasonNotJoined {
			continue
		}
		message, known := w.explained[s.Name()]
		if !known {
			for _, n := range w.seen.Nodes {
				if n.Ordinal == s.Ordinal && n.LastError != "" {
					s.Message += "; last error: " + n.LastError
				}
			}
			message = w.m.o.Driver.Explain(ctx, w.name, s.Ordinal, s.Message)
		}
		steps[i].Message, explained[s.Name()] = message, message
	}
	w.explained = explained
}
