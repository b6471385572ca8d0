package attach

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
)

var errCanceled = &model.Error{Code: model.CodeCanceled, Message: "The operation was canceled."}

// backupRun is the operation that runs beside the rounds. The zero value is none.
type backupRun struct {
	id      string
	cancel  context.CancelCauseFunc
	running sync.WaitGroup
}

// stop interrupts the backup, and waits for its end. If the server stops, the next process continues the operation.
func (b *backupRun) stop() {
	if b.cancel != nil {
		b.cancel(nil)
	}
	b.running.Wait()
}

// runOperation begins or cancels the network's running operation. op may be nil.
func (f *follower) runOperation(ctx context.Context, op *model.Operation) {
	if op == nil || f.prover.latest.Load() == nil { // a backup needs a proof
		return
	}
	if op.ID != f.backup.id {
		f.backup.stop()
		guarded, touch, cancel := backupjob.WithStallTimeout(ctx, backupjob.StalledAfter)
		f.backup.id, f.backup.cancel = op.ID, cancel
		r := &record{Options: f.Options, net: f.net, op: *op}
		// Goroutine: makes one backup. backupRun.stop waits.
		f.backup.running.Go(func() {
			defer cancel(nil)
			r.run(ctx, progress.Listen(guarded, func(progress.Status) { touch() }))
		})
	}
	if op.CancelRequested {
		f.backup.cancel(errCanceled)
	}
}

// record keeps an operation up to date in the store.
type record struct {
	Options
	net model.Network
	op  model.Operation
}

// run makes the backup. guarded ends early if the operation is canceled, stalls, or gives way to a deletion.
func (r *record) run(ctx, guarded context.Context) {
	var err error = &model.Error{Code: model.CodeOperationNotAllowed, Message: "An attached network has no operation of the kind " + r.op.Kind + "."}
	if r.op.Kind == model.KindBackup {
		r.op.Result, err = r.Backups.Backup(guarded, r.net, r.op, func(name, status, message string) { r.step(ctx, name, status, message) })
	}
	if ctx.Err() != nil {
		return
	}
	r.op.Status = model.OperationSucceeded
	if err != nil {
		r.fail(ctx, err, context.Cause(guarded))
	}
	r.op.EndStep(r.op.Status, time.Now().UTC())
	r.store(ctx)
}

// fail records an error. interrupted is why the backup was stopped, or nil.
func (r *record) fail(ctx context.Context, err, interrupted error) {
	left := ""
	if interrupted != nil {
		err = interrupted
		left, _ = r.Backups.Undo(ctx, r.net, r.op) // it fails only for an input that Backup has refused too
	}
	why := &model.Error{Code: model.CodeOperationFailed, Message: err.Error()}
	_ = errors.As(err, &why)
	r.op.Status, r.op.Error = model.OperationFailed, &model.Error{Code: why.Code, Message: strings.TrimSpace(why.Message + " " + left)}
	if why.Code == model.CodeCanceled {
		r.op.Status = model.OperationCanceled
	}
}

func (r *record) step(ctx context.Context, name, status, message string) {
	isNews := r.op.RecordStep(name, status, message, time.Now().UTC())
	if isNews {
		r.store(ctx)
	}
}

// store repeats the end of an operation until the store has it: while the operation runs, no other backup can begin.
func (r *record) store(ctx context.Context) {
	for {
		err := r.Store.UpdateOperation(ctx, r.op)
		if err == nil || errors.Is(err, model.ErrOperationEnded) || errors.Is(err, model.ErrNotFound) {
			return
		}
		r.Log.WarnContext(ctx, "failed to store operation", "network", r.net.ID.Name, "err", err.Error())
		if !r.op.Ended() || ctxtime.Sleep(ctx, interval) != nil {
			return
		}
	}
}
