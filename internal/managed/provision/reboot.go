package provision

import (
	"context"
	"slices"

	"synod/client"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// recallStatus adds to an observation what the plan needs of the last status.
func (w *worker) recallStatus(o *plan.Observed) {
	status := &w.net.Status
	o.Address = status.AppURI
	o.DiskFault = w.diskFault
	for _, n := range status.Nodes {
		if n.Role == model.RolePrimary || n.Role == model.RoleBackup {
			o.LastVoters = append(o.LastVoters, n.NodeID)
		}
	}
	// Keepers cannot reach the network while the server is off, so their time begins again.
	wasOff := o.Now.Sub(status.ObservedAt) > model.StatusMaxAge
	if status.Waiting != nil && (status.Waiting.People || !wasOff) {
		o.Waited = status.Waiting
	}
}

// observeReboot reads who would bring the service back, or has to now. No repair depends on that, so an
// error must not stop one. The next observation tries again.
func (w *worker) observeReboot(ctx context.Context, c *client.Client) {
	err := w.watcher.ReadKeepers(ctx, c, w.seen)
	if err == nil && w.seen.Service.Status == tables.ServiceOpen {
		err = w.watcher.ReadSealing(ctx, w.m.o.Driver, c, w.seen)
	}
	if err != nil {
		w.m.o.Log.InfoContext(ctx, "failed to read keepers and sealing; retrying", "network", w.name, "err", err.Error())
	}
	w.seen.SignsByHand = w.m.o.Operator.TLS() == nil
	if w.mustVouch() {
		w.seen.Unvouched = w.ownCandidate()
	}
}

// reportReboot sets what a reboot would mean now, and for whom a recovery waits.
func (w *worker) reportReboot(steps []plan.Step) {
	status, o := &w.net.Status, w.seen
	if o.InElection() {
		status.Waiting = o.Waited
		return
	}
	status.Reboot = o.Reboot()
	status.Waiting = o.Waiting()
	// It is not the members' turn while the server still starts the nodes.
	begun := o.Waited != nil && o.Waited.Candidate == o.Service.Key
	if plan.IsRecovering(o.Service.Status) && !begun && !slices.ContainsFunc(steps, plan.Step.WaitsForOthers) {
		status.Waiting = nil
	}
}

// checkDisks fails unless a recovery would keep every committed transaction; see plan.Observed.EndedMajority.
func (w *worker) checkDisks(ctx context.Context) error {
	err := w.withProgress(ctx, func(ctx context.Context) error {
		return w.m.o.Driver.CheckDisks(ctx, w.name, w.seen.EndedMajority())
	})
	w.diskFault = ""
	if err != nil {
		w.diskFault = err.Error()
	}
	return err
}
