package provision

import (
	"cmp"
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

// checkHorizon records model.StepHorizonBack if a restore undoes retention. It refuses such a restore unless the user has
// accepted that. It comes before the restore replaces anything.
func (w *worker) checkHorizon(ctx context.Context, s backupjob.Stage) error {
	warning, err := w.restoreWarning(ctx, model.BackupRecord{Service: model.ServiceKey(s.Service), Seqno: s.Entries})
	if err != nil || warning == "" {
		return err
	}
	if w.op == nil {
		return errPreempted
	}
	var in model.RestoreInput
	err = decodeInput(*w.op, &in)
	if err != nil {
		return err
	}
	if !in.AcceptErased && w.m.o.LastRecords != nil {
		return &model.Error{Code: model.CodeRestoreUndoesErasure, Message: warning + " Nothing was restored. " +
			"To restore anyway, set acceptErased to true: in spec.restoreFrom of a new Network, or in spec.input of another Operation."}
	}
	w.recordStep(ctx, plan.Step{Kind: model.StepHorizonBack, Ordinal: -1}, model.OperationSucceeded, warning+" Deletions and votes after the backup are lost: repeat them")
	return nil
}

// restoreWarning asks the network that a restore replaces, and the one that the backup is from. If that one is gone, it
// asks its last status, and the networks that were restored from it.
func (w *worker) restoreWarning(ctx context.Context, b model.BackupRecord) (string, error) {
	networks, err := w.m.o.Store.Networks(ctx, model.Filter{})
	if err != nil {
		return "", err
	}
	warning := w.net.Status.RestoreWarning(b)
	ofSuccessor := ""
	for _, n := range networks {
		if slices.Contains(n.Status.OwnServices(), b.Service) {
			return cmp.Or(warning, n.Status.RestoreWarning(b)), nil
		}
		ofSuccessor = cmp.Or(ofSuccessor, n.Status.RestoreWarning(b))
	}
	var deleted []model.Network
	if w.m.o.LastRecords != nil {
		deleted, err = w.m.o.LastRecords(ctx)
	}
	for _, last := range deleted {
		if slices.Contains(last.Status.OwnServices(), b.Service) {
			warning = cmp.Or(warning, last.Status.RestoreWarning(b))
		}
	}
	return cmp.Or(warning, ofSuccessor), err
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
