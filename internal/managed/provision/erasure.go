package provision

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/backupjob"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// observeErasure removes the saved ledger files that the nodes have pruned, and looks for disks that nobody prunes.
// It only logs a failed removal: the nodes then report the files.
func (w *worker) observeErasure(ctx context.Context, o *plan.Observed) error {
	if o.Retention == nil {
		return nil
	}
	local, ok := w.m.o.Driver.(driver.Erasing)
	if ok && o.Retention.Horizon > 0 {
		err := local.DropPruned(ctx, w.name)
		if err != nil {
			w.logError(ctx, "failed to remove saved ledger files", err)
		}
	}
	// The disks of a deleted network with this name count even if this one continues from them.
	reason, _, err := w.m.o.Driver.KeptDisks(ctx, w.name, true)
	o.HasOldDisks = reason != "" || o.SetAside
	retaining, ok := w.m.o.Driver.(driver.Retaining)
	if ok && err == nil && !o.HasOldDisks {
		o.HasOldDisks, err = retaining.HasOtherCopies(ctx, w.name)
	}
	o.HasOldDisks = o.HasOldDisks || err != nil
	return err
}

// tellIfHorizonMovesBack records model.StepHorizonBack. It comes before the restore replaces anything, so the user can still cancel.
func (w *worker) tellIfHorizonMovesBack(ctx context.Context, s backupjob.Stage) {
	networks, err := w.m.o.Store.Networks(ctx, model.Filter{})
	if err != nil { // a restore must not fail for a warning
		w.logError(ctx, "failed to find the network of the backup", err)
	}
	horizon := undoneHorizon(w.net.Status, networks, s)
	if horizon == 0 {
		return
	}
	message := fmt.Sprintf("the backup is from before the horizon moved to entry %d, so the restore brings back transactions and rows that were erased. "+
		"Deletions and votes after the backup are lost: repeat them", horizon)
	w.recordStep(ctx, plan.Step{Kind: model.StepHorizonBack, Ordinal: -1}, model.OperationSucceeded, message)
}

// undoneHorizon returns the horizon that has moved since a backup, or 0. It is that of the network that the restore
// replaces, or else that of the network that the backup comes from.
func undoneHorizon(replaced model.Status, networks []model.Network, s backupjob.Stage) uint64 {
	key := model.ServiceKey(s.Service)
	var votes []model.Retention
	if slices.Contains(slices.Concat(replaced.OwnServices(), replaced.Inherited), key) {
		votes = append(votes, replaced.Retention.OrZero())
	}
	for _, n := range networks {
		if slices.Contains(n.Status.OwnServices(), key) {
			votes = append(votes, n.Status.Retention.OrZero())
		}
	}
	for _, voted := range votes {
		if s.Entries < voted.RecordedAt {
			return voted.Horizon
		}
	}
	return 0
}

// horizonNote returns what the result of a restore with these steps says of the horizon.
func horizonNote(steps []model.OperationStep) string {
	for _, s := range steps {
		if strings.HasPrefix(s.Name, model.StepHorizonBack) {
			return "; " + s.Message
		}
	}
	return ""
}
