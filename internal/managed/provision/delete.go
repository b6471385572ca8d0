package provision

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
)

// owesFinalBackup reports whether a deletion has yet to make its final backup. The result of the operation records that
// it has. If the operation has ended early, the deletion must not go on without that backup either.
func (w *worker) owesFinalBackup(ctx context.Context) (bool, error) {
	if !w.net.Desired.Deleted || w.m.backups.RemoteDisks() {
		return false, nil
	}
	op := w.op
	if op == nil || op.Kind != model.KindDelete {
		all, err := w.m.o.Store.Operations(ctx, w.id, -1)
		last := slices.IndexFunc(all, func(op model.Operation) bool { return op.Kind == model.KindDelete })
		if err != nil || last < 0 {
			return false, err
		}
		op = &all[last]
	}
	var in model.DeleteInput
	err := decodeInput(*op, &in)
	return !in.SkipFinalBackup && len(op.Result) == 0, err
}

// keepFinalBackup makes the final backup, and stops the nodes. If that fails, the network stays, and the error ends the deletion.
func (w *worker) keepFinalBackup(ctx context.Context) error {
	if w.op == nil || w.op.Kind != model.KindDelete {
		return w.changeDesired(ctx, func(d *model.Desired) { d.Deleted = false })
	}
	if w.seen.KeptReason != "" { // they may have the only copy of transactions, and would go with the network's directory
		return w.abandonDeletion(ctx, fmt.Sprintf("Nothing was deleted, because the final backup cannot include kept disks: %s. "+
			"Move that directory out of the data directory, and delete the network again. "+
			"To destroy those disks too, delete the network without a final backup (synod network delete %s --skip-final-backup).",
			w.seen.KeptMessage, w.id.Name))
	}
	n, op := w.net, *w.op
	var err error
	state := "Nothing was deleted."
	if w.seen.AnyAlive() {
		err = w.withProgress(ctx, func(ctx context.Context) error { return w.m.backups.BeginFinal(ctx, n, op) })
		if err == nil {
			state = "Nothing was deleted, but the nodes were stopped, so the network needs a recovery."
			err = w.stopInOrder(ctx)
			if err != nil {
				return err // the backup has not failed, so the next round tries again
			}
		}
	}
	var result model.MessageResult
	if err == nil {
		err = w.withProgress(ctx, func(ctx context.Context) (err error) {
			result, err = w.m.backups.EndFinal(ctx, n, op)
			return err
		})
	}
	if ctx.Err() != nil || w.op == nil {
		return errPreempted
	}
	if err == nil {
		w.op.Result, err = json.Marshal(result)
		w.storeOperation(ctx) // otherwise each restart of the server would make the backup again
		return err
	}
	w.m.backups.DropFinal(ctx, n, op)
	return w.abandonDeletion(ctx, fmt.Sprintf(
		"The final backup failed: %s. %s Mend that, or delete the network without a final backup (synod network delete %s --skip-final-backup).",
		strings.TrimSuffix(err.Error(), "."), state, w.id.Name))
}

// abandonDeletion keeps the network, and returns the error that ends its deletion.
func (w *worker) abandonDeletion(ctx context.Context, message string) error {
	err := w.changeDesired(ctx, func(d *model.Desired) { d.Deleted = false })
	if err != nil {
		return err
	}
	return &model.Error{Code: model.CodeFinalBackupFailed, Message: message}
}

// errDeletionAbandoned ends a deletion that a stopped server had given up, but not yet recorded as failed.
var errDeletionAbandoned = &model.Error{Code: model.CodeFinalBackupFailed, Message: "The final backup failed, so nothing was deleted. Delete the network again."}
