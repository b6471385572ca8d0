package provision

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// recordStep records the beginning or end of a step in the running operation.
func (w *worker) recordStep(ctx context.Context, s plan.Step, status, message string) {
	if w.op == nil {
		return
	}
	isNews := w.op.RecordStep(s.RecordedName(), status, message, w.m.o.Now().UTC())
	if isNews {
		w.storeOperation(ctx)
	}
}

// showProgress records in the running step how far its work has come; now is nil if nothing advances. It
// writes to the store at most once in progressEvery.
func (w *worker) showProgress(ctx context.Context, now *model.Progress) {
	if now != nil && w.restarts < plan.FirstTries { // nodes that fail again and again are no progress
		w.progress = time.Now()
	}
	if w.op == nil || len(w.op.Steps) == 0 || time.Since(w.shown) < progressEvery {
		return
	}
	last := &w.op.Steps[len(w.op.Steps)-1]
	if !last.EndedAt.IsZero() || now == last.Progress || now != nil && last.Progress != nil && *now == *last.Progress {
		return
	}
	last.Progress, w.shown = now, time.Now()
	w.storeOperation(ctx)
}

func (w *worker) storeOperation(ctx context.Context) {
	err := w.m.o.Store.UpdateOperation(ctx, *w.op)
	if errors.Is(err, model.ErrOperationEnded) || errors.Is(err, model.ErrNotFound) {
		w.op = nil
		w.wake()
		return
	}
	if err != nil {
		w.logError(ctx, "failed to store operation", err)
	}
}

// completeOperation ends the running operation as Succeeded, because the network is in its desired
// state.
func (w *worker) completeOperation(ctx context.Context) error {
	if w.op == nil || w.net.Desired.Deleted {
		return nil
	}
	if w.op.Kind == model.KindDelete {
		w.failOperation(ctx, errDeletionAbandoned)
		return nil
	}
	s := &w.net.Status
	s.ProvisioningState = model.StateSucceeded
	if w.seen.TargetKnown && !w.seen.LeavesOldRelease && w.net.Desired.RunningState != model.RunningPaused {
		s.Release = w.seen.Target
	}
	w.keepPolicy = false
	if err := w.putStatus(ctx); err != nil {
		return err
	}
	if from := w.net.Desired.RestoreFrom; w.op.Kind == model.KindRestore && from != nil {
		message := "restored from backup " + from.Share + horizonNote(w.op.Steps)
		if from.Retained != "" {
			message = "recovered from a disk of the deleted network " + from.Retained
		}
		text, err := json.Marshal(model.MessageResult{Message: message})
		if err != nil {
			return err
		}
		w.op.Result = text
	}
	if w.op.Kind == model.KindRecover && !didRecover(w.op.Steps) {
		text, err := json.Marshal(model.MessageResult{Message: "the network has a majority: nothing to recover"})
		if err != nil {
			return err
		}
		w.op.Result = text
	}
	return w.endOperation(ctx, model.OperationSucceeded, nil)
}

// didRecover reports whether an operation with these steps recovered a network. If a majority
// returned before the recovery began, nothing was recovered.
func didRecover(steps []model.OperationStep) bool {
	return slices.ContainsFunc(steps, func(s model.OperationStep) bool {
		return slices.ContainsFunc([]string{
			string(plan.StepAdoptDisks), string(plan.StepPause), string(plan.StepStart) + " (" + string(driver.KindRecover), string(plan.StepReopen), string(plan.StepShare), string(plan.StepWaitMembers), "Wait: Recovery", "Wait: Resuming",
		}, func(name string) bool { return strings.HasPrefix(s.Name, name) })
	})
}

// endOperation stores the end of the running operation.
func (w *worker) endOperation(ctx context.Context, status string, why *model.Error) error {
	w.op.Status, w.op.Error = status, why
	w.op.EndStep(status, w.m.o.Now().UTC())
	err := w.m.o.Store.UpdateOperation(ctx, *w.op)
	w.op = nil
	if errors.Is(err, model.ErrOperationEnded) {
		return nil
	}
	return err
}

// failOperation ends the running operation as Failed. If the network was not created completely, it
// removes the nodes, unless they may have data.
func (w *worker) failOperation(ctx context.Context, why *model.Error) {
	fresh := w.net.Status.MadeAt.IsZero()
	kept := ""
	if fresh {
		var err error
		kept, err = w.removeUnmade(ctx)
		if err != nil {
			w.logError(ctx, "failed to stop node", err)
		}
	}
	if kept != "" {
		told := *why
		told.Message = strings.TrimSuffix(why.Message, ".") + ". " + kept
		why = &told
	}
	if w.op == nil {
		return
	}
	w.m.o.Log.ErrorContext(ctx, "operation failed", "network", w.name, "code", why.Code, "err", why.Message)
	w.net.Status.ProvisioningState = model.StateFailed
	if !fresh && (w.restoring() || why.Code == model.CodeFinalBackupFailed) {
		w.net.Status.ProvisioningState = model.StateSucceeded // the operation changed nothing
	}
	if fresh && kept == "" {
		w.net.Status.Nodes, w.net.Status.ServiceCertificate, w.net.Status.ServiceStatus = nil, "", ""
	}
	if err := w.putStatus(ctx); err != nil {
		w.logError(ctx, "failed to store network status", err)
	}
	if err := w.endOperation(ctx, model.OperationFailed, why); err != nil {
		w.logError(ctx, "failed to end operation", err)
	}
}

// failStep takes a plan.StepFail.
func (w *worker) failStep(ctx context.Context, s plan.Step) {
	if s.Reason == model.CodeOnlyCopy {
		w.keepOnlyCopy(ctx, s)
	}
	w.failOperation(ctx, &model.Error{Code: s.Reason, Message: s.Message})
}

// failIfStuck fails the running operation if it made no progress for stuckAfter.
func (w *worker) failIfStuck(ctx context.Context, s plan.Step) {
	if w.op != nil && time.Since(w.progress) > stuckAfter {
		w.failOperation(ctx, &model.Error{
			Code:    model.CodeOperationTimedOut,
			Message: fmt.Sprintf("%s made no progress for %v: %s", s.Name(), stuckAfter, s.Message),
		})
	}
}
