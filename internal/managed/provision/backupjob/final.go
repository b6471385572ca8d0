package backupjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/base/words"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

// A deletion first keeps a final backup. The server reads it from the nodes' disks, as a recovery would, so it needs no
// quorum. Only stopped nodes have written their last entry, but they cannot start again without a recovery. So the
// complete files are copied while the nodes run: if the store fails, the network is as before.

// finalName returns the name of the final backup of a deletion.
func finalName(n model.Network, op model.Operation) string { return Name(n, op) + model.FinalSuffix }

// BeginFinal copies the complete ledger files of a network whose nodes may be running. The driver must be a driver.Local.
func (r *Runner) BeginFinal(ctx context.Context, n model.Network, op model.Operation) error {
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err != nil {
		return err
	}
	ctx, cancel := progress.Watch(ctx, StalledAfter)
	defer cancel()
	name := finalName(n, op)
	_, enclosed := r.o.Driver.(driver.Enclosed)
	if enclosed { // the disks of running nodes cannot be read, so this only shows that the store takes files
		_, err = r.create(ctx, n, st, name, r.describeBackup(n), nil, nodefiles.Dirs{})
	} else {
		_, err = r.copyDisks(ctx, n, st, name, false)
	}
	switch {
	case errors.Is(err, nodefiles.ErrEmptyDisks):
		return nil
	case errors.Is(err, backup.ErrNothing), errors.Is(err, nodefiles.ErrChanged): // the stopped nodes will have more
		return backup.DropPartial(ctx, st, name)
	}
	return cmp.Or(context.Cause(ctx), err)
}

// EndFinal completes the final backup of a network whose nodes have stopped, and returns the result of the deletion.
func (r *Runner) EndFinal(ctx context.Context, n model.Network, op model.Operation) (model.MessageResult, error) {
	var result model.MessageResult
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err != nil {
		return result, err
	}
	disks, enclosed := r.o.Driver.(driver.Enclosed)
	if enclosed {
		err = disks.UnpackStopped(ctx, r.o.Key(n.ID))
	}
	if err != nil {
		return result, err
	}
	ctx, cancel := progress.Watch(ctx, StalledAfter)
	defer cancel()
	m, err := r.copyDisks(ctx, n, st, finalName(n, op), true)
	if errors.Is(err, nodefiles.ErrEmptyDisks) {
		result.Message = "no final backup was made, because no disk has a ledger"
		return result, nil
	}
	if err != nil {
		return result, cmp.Or(context.Cause(ctx), err)
	}
	b := recordOf(m, n.Desired.Backup.Target)
	result.Backup = &b
	result.Message = fmt.Sprintf("the final backup %s can be restored until %s", b.Share, words.Instant(b.ExpiresAt))
	switch {
	case b.NoRecoveryShares:
		result.Message = fmt.Sprintf("the final backup %s cannot be restored, because the service was never open", b.Share)
	case b.Seqno < n.Status.CommittedSeqno && isOpen(n):
		result.Message += fmt.Sprintf(". It lacks the committed transactions %d to %d, which no disk had", b.Seqno+1, n.Status.CommittedSeqno)
	}
	return result, nil
}

// DropFinal removes the final backup of a deletion that has removed nothing.
func (r *Runner) DropFinal(ctx context.Context, n model.Network, op model.Operation) {
	ctx, cancel := context.WithTimeout(ctx, undoBackupMax)
	defer cancel()
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err == nil {
		err = backup.Delete(ctx, st, finalName(n, op))
	}
	if err != nil && !errors.Is(err, backupstore.ErrNotFound) {
		r.o.Log.WarnContext(ctx, "failed to remove the final backup of a network that stays", "network", n.ID.Name, "err", err.Error())
	}
}

// copyDisks makes or extends a backup from the disks. If the nodes have stopped, it gets all entries up to their last signature.
func (r *Runner) copyDisks(ctx context.Context, n model.Network, st backupstore.Store, name string, stopped bool) (m *backup.Manifest, err error) {
	disks, err := r.readDisks(ctx, n)
	if err != nil {
		return nil, err
	}
	about, err := r.describeDisks(ctx, n, disks)
	if err != nil {
		return nil, err
	}
	if stopped {
		dir, err := os.MkdirTemp(r.o.Scratch, "synod-final-")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir) //nolint:errcheck // CleanScratch removes what stays
		err = disks.CompleteIn(ctx, dir)
		if err != nil {
			return nil, err
		}
		about.Through = disks.Last.SeqNo
	}
	base := r.loadBase(ctx, n.ID, st)
	if base != nil && !mayExtend(n, base.Manifest) {
		base = nil
	}
	made, err := r.create(ctx, n, st, name, about, base, disks)
	if err != nil {
		return nil, err
	}
	_, err = r.protect(ctx, n.ID, st, made)
	return made.Manifest, err
}

func (r *Runner) readDisks(ctx context.Context, n model.Network) (*nodefiles.Disks, error) {
	drv, local := r.o.Driver.(driver.Local)
	if !local {
		return nil, errors.New("the nodes' disks are on other machines")
	}
	nodes, err := drv.Nodes(ctx, r.o.Key(n.ID))
	if err != nil {
		return nil, err
	}
	ordinals := make([]int, len(nodes))
	for i, node := range nodes {
		ordinals[i] = node.Ordinal
	}
	return nodefiles.ReadDisks(ctx, drv.Files(r.o.Key(n.ID), ordinals))
}

// describeDisks is describeBackup without a node to ask.
func (r *Runner) describeDisks(ctx context.Context, n model.Network, disks *nodefiles.Disks) (backup.About, error) {
	about := r.describeBackup(n)
	if !isOpen(n) || n.Status.HasFoundDisks() { // the status does not name the service that has signed
		about.Service = cmp.Or(nodefiles.OpenService(ctx, disks.Furthest), about.Service)
		about.Verification = trusting(append(n.Status.Lineage(), model.ServiceKey(about.Service)))
	}
	if about.Service == "" { // no service was ever open on these disks
		about.Verification.WithoutKey = true
	}
	voted := retentionOf(n)
	about.Horizon = voted.Horizon
	about.Erased = backup.Erased{SeqNo: voted.Erased, Time: voted.ErasedTime}
	// There will be no later snapshot. One from before the last recovery is better than no backup.
	origin := synod.SeqNo(n.Status.Retention.OrZero().Origin)
	hasNewer, err := nodefiles.SnapshotReaches(ctx, disks, origin)
	if hasNewer {
		about.Origin = origin
	}
	return about, err
}
