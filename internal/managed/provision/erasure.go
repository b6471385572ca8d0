package provision

import (
	"context"
	"slices"
	"strings"

	"synod/internal/crypto/identity"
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
	b := model.BackupRecord{Service: model.ServiceKey(s.Service), Seqno: s.Entries}
	warning := w.net.Status.RestoreWarning(b)
	for _, n := range networks {
		if warning == "" && slices.Contains(n.Status.OwnServices(), b.Service) {
			warning = n.Status.RestoreWarning(b)
		}
	}
	if warning == "" {
		return
	}
	w.recordStep(ctx, plan.Step{Kind: model.StepHorizonBack, Ordinal: -1}, model.OperationSucceeded, warning+" Deletions and votes after the backup are lost: repeat them")
}

// recordForks records up to where the ledgers of earlier services are part of the present one.
func recordForks(s *model.Status, origin uint64) {
	s.PreviousIdentities = slices.Clone(s.PreviousIdentities) // a backup may be reading them
	for i := range s.PreviousIdentities {
		previous := &s.PreviousIdentities[i]
		if origin > 1 && (previous.KeptUpTo == 0 || previous.KeptUpTo >= origin) {
			previous.KeptUpTo = origin - 1
		}
	}
}

// recordAbandoned marks the services that a restored ledger lacks. Only their first entry is known to be in it.
func recordAbandoned(s *model.Status, restored backupjob.Stage) {
	for i := range s.PreviousIdentities {
		previous := &s.PreviousIdentities[i]
		isIt := func(certificate string) bool { return identity.SameKey(certificate, previous.Certificate) }
		if !isIt(restored.Service) && !slices.ContainsFunc(restored.Previous, isIt) {
			previous.KeptUpTo = 1
		}
	}
}

// horizonNote returns what the result of a restore with these steps says of the horizon.
func horizonNote(steps []model.OperationStep) string {
	for _, s := range steps {
		if strings.HasPrefix(s.Name, model.StepHorizonBack) {
			return ". " + s.Message
		}
	}
	return ""
}
