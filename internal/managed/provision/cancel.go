package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

// errTooLate means that an operation can no longer be canceled, because it is about to end.
var errTooLate = errors.New("too late to cancel")

// cancel ends the running operation, whatever the state of the network. It leaves the network in a
// state from which plan.Next can continue, and the operation's record describes this state. The error is
// errTooLate if the operation has to continue.
func (w *worker) cancel(ctx context.Context) error {
	if w.handler() == nil {
		if err := w.observe(ctx); err != nil {
			w.logError(ctx, "failed to observe network of canceled operation", err)
		}
	}
	if w.seen == nil {
		w.seen = &plan.Observed{Now: w.m.o.Now()}
	}
	w.settleState(model.StateCanceled)
	left, err := w.undo(ctx)
	if err != nil {
		return err
	}
	w.net.Status.ObservedRevision = w.net.Revision
	if err := w.putStatus(ctx); err != nil {
		return err
	}
	return w.endOperation(ctx, model.OperationCanceled, &model.Error{Code: model.CodeCanceled, Message: strings.TrimSpace("The operation was canceled. " + left)})
}

// undo reverses the running operation as far as possible. left describes the remaining effects, for
// the user. undo is safe to repeat.
func (w *worker) undo(ctx context.Context) (left string, err error) {
	made := !w.net.Status.MadeAt.IsZero()
	switch w.op.Kind {
	case model.KindCreate:
		if !made {
			return w.undoCreate(ctx)
		}
	case model.KindRestore:
		if !made {
			w.m.backups.DropStage(ctx, w.id)
			return w.undoCreate(ctx)
		}
		return w.undoRestore(ctx)
	case model.KindUpdate:
		return w.undoUpdate(ctx)
	case model.KindUpgrade:
		return w.undoUpgrade(ctx)
	case model.KindReplace:
		return w.undoReplace(ctx)
	case model.KindRenew:
		return "Renewed certificates stay in force.", nil
	case model.KindRecover:
		return w.remainsOfRecovery(), nil
	case model.KindDelete:
		return w.undoDelete(ctx)
	case model.KindBackup:
		return w.m.backups.Undo(ctx, w.net, *w.op)
	}
	return "", nil
}

// remainsOfRecovery describes the state of a network after its recovery was canceled.
func (w *worker) remainsOfRecovery() string {
	began := slices.ContainsFunc(w.op.Steps, func(s model.OperationStep) bool { return s.Name == string(plan.StepPause) })
	switch {
	case !began:
		return "No node was stopped."
	case slices.ContainsFunc(w.seen.Nodes, func(n plan.NodeView) bool { return n.Alive && !n.Stopped && w.seen.StartedBeforeRecovery(n) }):
		return fmt.Sprintf("Some nodes were stopped. If the others are not a majority, recover the network again (synod network recover %s).", w.id.Name)
	}
	return "All nodes were stopped, so the recovery continues. The service opens when its members have voted and submitted their shares."
}

// decodeInput decodes the input of an operation. An operation without input leaves in unchanged.
func decodeInput(op model.Operation, in any) error {
	if len(op.Input) == 0 {
		return nil
	}
	return json.Unmarshal(op.Input, in)
}

// removedNodes returns the nodes that the running operation has removed.
func (w *worker) removedNodes() (all []string) {
	for _, s := range w.op.Steps {
		ordinal, ok := s.RemovedNode()
		if ok && !slices.ContainsFunc(w.seen.Nodes, func(n plan.NodeView) bool { return fmt.Sprint(n.Ordinal) == ordinal }) && !slices.Contains(all, ordinal) {
			all = append(all, ordinal)
		}
	}
	return all
}

// changeDesired changes the desired state of the network. If a user has changed it meanwhile, it
// returns an error and wakes the worker, which reads the state again and retries.
func (w *worker) changeDesired(ctx context.Context, change func(*model.Desired)) error {
	n := w.net
	change(&n.Desired)
	stored, err := w.m.o.Store.PutDesired(ctx, n, model.Precondition{Match: n.ETag}, nil)
	if err != nil {
		w.wake() // the next round reads the state again
		return err
	}
	stored.Status = w.net.Status
	w.net = stored
	return nil
}

// undoCreate removes everything of a network that was not created completely, except its name and
// disks that may have data.
func (w *worker) undoCreate(ctx context.Context) (string, error) {
	kept, stuck := w.removeUnmade(ctx)
	if kept != "" {
		w.settleState(model.StateCanceled)
		return kept, nil
	}
	if err := w.changeDesired(ctx, func(d *model.Desired) { d.RestoreFrom = nil }); err != nil {
		return "", err
	}
	w.forgetService()
	if stuck != nil {
		return "Some parts could not be removed (" + strings.ReplaceAll(stuck.Error(), "\n", "; ") + "). Delete the network.", nil //nolint:nilerr // the user reads it
	}
	return "Only the network's name remains. Create the network again, or delete it.", nil
}

// forgetService removes the service from the status of a network whose creation failed, and the
// earlier services of its backup. The next creation makes a new service.
func (w *worker) forgetService() {
	s := &w.net.Status
	s.Nodes, s.ServiceCertificate, s.ServiceStatus = nil, "", ""
	s.PreviousIdentities, s.Inherited, s.RestoredBy = nil, nil, ""
}

// undoUpdate restores the desired state from before the update.
func (w *worker) undoUpdate(ctx context.Context) (string, error) {
	const stays = "The requested change stays in force. Update the network again to undo it."
	var in model.UpdateInput
	err := decodeInput(*w.op, &in)
	if err != nil {
		return stays, nil //nolint:nilerr // a person has written the input, and a retry would fail too
	}
	if in.Before == nil { // a person has left it out, or an earlier release
		return stays, nil
	}
	now := w.net.Desired
	running, left := in.Before.RunningState, "The previous settings are in force again."
	if now.RunningState != running {
		switch open := w.seen.ServesWithoutStopped(); {
		case now.RunningState == model.RunningPaused && open:
			left = "The network keeps running."
		case now.RunningState == model.RunningPaused:
			running, left = model.RunningPaused, "The nodes were stopped. The network stays paused until you resume it."
		case open:
			running, left = model.RunningActive, "The service was open again, and stays open."
		default:
			left = "The network is paused again."
		}
	}
	if in.Before.Release != now.Release {
		w.withdrawRelease(ctx)
	}
	return left, w.changeDesired(ctx, func(d *model.Desired) {
		d.Revert(*in.Before)
		d.RunningState = running
	})
}

// undoUpgrade returns to the previous release, unless the join policy no longer allows it.
func (w *worker) undoUpgrade(ctx context.Context) (string, error) {
	before := w.net.Status.Release
	w.withdrawRelease(ctx)
	rel, known := w.release(before)
	if policy := w.seen.Service.Allowed; !known || len(policy) > 0 && !policy.Has(rel.Code()) {
		return fmt.Sprintf("Nodes of %s can no longer join: the upgrade to %s continues.", cmp.Or(before, "the previous release"), w.targetRelease()), nil
	}
	return fmt.Sprintf("Nodes run release %s again.", before), w.changeDesired(ctx, func(d *model.Desired) { d.Release = before })
}

// withdrawRelease withdraws the open proposal that allows a release to join, if there is one.
func (w *worker) withdrawRelease(ctx context.Context) {
	if !w.seen.Approving {
		return
	}
	c, err := w.dialPrimary()
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, actTimeout)
		defer cancel()
		err = w.m.o.Operator.WithdrawApproval(ctx, c, w.seen.Target)
		c.Close()
	}
	if err != nil {
		w.logError(ctx, "failed to withdraw release proposal", err)
	}
}

// undoReplace keeps the node, unless it has already been retired.
func (w *worker) undoReplace(ctx context.Context) (string, error) {
	var in model.ReplaceInput
	if err := decodeInput(*w.op, &in); err != nil {
		return "No node was replaced.", nil //nolint:nilerr // the input names no node, and a retry would fail too
	}
	i := slices.IndexFunc(w.seen.Nodes, func(n plan.NodeView) bool { return n.Ordinal == in.Ordinal })
	if i < 0 || w.seen.Nodes[i].Status == tables.NodeRetired {
		return fmt.Sprintf("Node %d was already retired.", in.Ordinal), nil
	}
	if err := w.m.o.Driver.RequestReplacement(ctx, w.name, in.Ordinal, false); err != nil {
		return fmt.Sprintf("Node %d may still be replaced, because its mark could not be removed: %s.", in.Ordinal, err), nil
	}
	if !w.seen.Nodes[i].Alive {
		return fmt.Sprintf("Node %d has stopped. It is replaced as soon as there is a majority.", in.Ordinal), nil
	}
	return fmt.Sprintf("Node %d stays.", in.Ordinal), nil
}

// undoRestore leaves a network either unchanged or completely replaced by the backup. It completes
// the replacement if nodes have already been removed.
func (w *worker) undoRestore(ctx context.Context) (string, error) {
	const taken = "The backup had already replaced the network's data. The network continues from the backup. The old disks stay until you delete them."
	if !w.restoring() {
		return taken, nil
	}
	if _, staged := w.m.backups.Staged(w.id); staged && len(w.removedNodes()) > 0 {
		for _, n := range w.seen.Nodes {
			if err := w.setAside(ctx, n.Ordinal); err != nil {
				return "", err
			}
		}
		return taken, w.adoptBackup(ctx)
	}
	w.m.backups.DropStage(ctx, w.id)
	return "The network was not changed.", w.changeDesired(ctx, func(d *model.Desired) { d.RestoreFrom = nil })
}

// undoDelete keeps the remaining parts of a network.
func (w *worker) undoDelete(ctx context.Context) (string, error) {
	if len(w.seen.Nodes) == 0 {
		return "", errTooLate
	}
	left := "Nothing of the network was removed."
	gone := w.removedNodes()
	began := slices.ContainsFunc(w.op.Steps, func(s model.OperationStep) bool { return s.Name == string(plan.StepFinalBackup) })
	if began && len(gone) == 0 {
		w.m.backups.DropFinal(ctx, w.net, *w.op)
		w.op.Result = nil
	}
	if began && !w.seen.AnyAlive() && w.net.Desired.RunningState != model.RunningPaused {
		left += " Its nodes were stopped, so it needs a recovery."
	}
	if len(gone) > 0 {
		left = fmt.Sprintf("Nodes removed with their data: %s. If the others are not a majority, recover the network (synod network recover %s).", strings.Join(gone, ", "), w.id.Name)
	}
	return left, w.changeDesired(ctx, func(d *model.Desired) { d.Deleted = false })
}
