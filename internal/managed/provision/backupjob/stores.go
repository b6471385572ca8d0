package backupjob

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// PartitionedStore is a backup store for networks that must not read each other's backups. Its own methods
// refuse to work: only the stores that it returns have files.
type PartitionedStore interface {
	backupstore.Store
	// Of returns the directory for a network. Networks that may read each other's backups share one.
	Of(network model.NetworkID) backupstore.Store
	// Partitions returns the directories of all networks.
	Partitions(ctx context.Context) ([]backupstore.Store, error)
}

// StoreOf returns the part of a store that a network may use.
func StoreOf(st backupstore.Store, network model.NetworkID) backupstore.Store {
	if f, ok := st.(PartitionedStore); ok {
		return f.Of(network)
	}
	return st
}

// partitions opens all directories of a store that may have backups.
func (r *Runner) partitions(ctx context.Context, address string) ([]backupstore.Store, error) {
	st, err := r.openStore(address)
	if err != nil {
		return nil, err
	}
	if f, ok := st.(PartitionedStore); ok {
		all, err := f.Partitions(ctx)
		return all, storeError(err)
	}
	return []backupstore.Store{st}, nil
}

// recordOf returns the description of a backup for clients.
func recordOf(m *backup.Manifest, address string) model.BackupRecord {
	b := model.BackupRecord{
		Share: m.Name, Target: address, Network: m.Network, At: m.UpdatedAt, Seqno: uint64(m.Last), SizeBytes: m.SizeBytes(),
		Continuous: m.Continuous, Region: m.Region, LedgerType: m.LedgerType, AfterReboot: m.AfterReboot, Service: model.ServiceKey(m.Service),
		NoRecoveryShares: m.NoRecoveryShares, Erased: uint64(m.Erased.SeqNo),
	}
	if model.ParseBackupName(m.Name).Final {
		b.ExpiresAt = m.UpdatedAt.Add(model.FinalBackupKept)
	}
	return b
}

// List returns the backups of a store, newest first. It skips and logs backups that cannot
// be read.
func (r *Runner) List(ctx context.Context, address string) ([]model.BackupRecord, error) {
	partitions, err := r.partitions(ctx, address)
	if err != nil {
		return nil, err
	}
	records := []model.BackupRecord{}
	for _, st := range partitions {
		found, err := r.recordsIn(ctx, st, address)
		if err != nil {
			return nil, storeError(err)
		}
		records = append(records, found...)
	}
	if len(partitions) > 1 {
		slices.SortStableFunc(records, func(a, b model.BackupRecord) int { return b.At.Compare(a.At) })
	}
	return records, nil
}

// Find returns one backup of a store. The error wraps model.ErrNotFound if the store does not
// have it, and is a *model.ManifestError if its manifest is damaged.
func (r *Runner) Find(ctx context.Context, address, name string) (model.BackupRecord, error) {
	st, e, err := r.locate(ctx, address, name)
	if err != nil {
		return model.BackupRecord{}, err
	}
	if e.Manifest != nil {
		return recordOf(e.Manifest, address), nil
	}
	record := recordOfEntry(e, address)
	if err := r.attribute(ctx, e, &record); err != nil {
		return model.BackupRecord{}, err
	}
	damage := fmt.Errorf("backup %s: %w: %s", name, backup.ErrDamaged, e.Damage)
	return model.BackupRecord{}, &model.ManifestError{Backup: record, Err: storeError(backup.SuggestVersion(ctx, st, name, damage))}
}

// locate returns the directory of a store that has a backup, and its entry.
func (r *Runner) locate(ctx context.Context, address, name string) (in backupstore.Store, found backup.Entry, err error) {
	partitions, err := r.partitions(ctx, address)
	if err != nil {
		return nil, found, err
	}
	for _, st := range partitions {
		e, err := backup.Look(ctx, st, name)
		switch {
		case errors.Is(err, backupstore.ErrNotFound):
		case err != nil && e.Manifest == nil: // a mark that cannot be read must not prevent a restore
			return nil, found, storeError(backup.SuggestVersion(ctx, st, name, err))
		case in != nil:
			return nil, found, &model.Error{
				Code: model.CodeInvalidBackupStore, Target: model.TargetAddress,
				Message: fmt.Sprintf("This store has a backup %s of %s and one of %s. Name the store as s3://BUCKET/PREFIX, with the directory of one of them.", name, networkOf(found), networkOf(e)),
			}
		default:
			in, found = st, e
		}
	}
	if in != nil {
		return in, found, nil
	}
	for _, st := range partitions {
		err := backup.SuggestVersion(ctx, st, name, fmt.Errorf("backup %s: %w", name, backupstore.ErrNotFound))
		if errors.Is(err, backup.ErrHasVersion) {
			return nil, found, storeError(err)
		}
	}
	return nil, found, fmt.Errorf("backup %s: %w", name, model.ErrNotFound)
}

// networkOf names the network of a backup, for messages.
func networkOf(e backup.Entry) string {
	if e.Manifest == nil {
		return "an unknown network"
	}
	return e.Manifest.Network
}

// openStore opens a backup store. The error is a *model.Error for the client.
func (r *Runner) openStore(address string) (backupstore.Store, error) {
	st, err := r.o.Stores.Open(address)
	if err != nil {
		return nil, &model.Error{Code: model.CodeInvalidBackupStore, Message: err.Error(), Target: model.TargetAddress}
	}
	return st, nil
}

// storeOf opens a backup store for a network.
func (r *Runner) storeOf(id model.NetworkID, address string) (backupstore.Store, error) {
	st, err := r.openStore(address)
	if err != nil {
		return nil, err
	}
	return StoreOf(st, id), nil
}

// ownStoreWith returns the address of a network's store or, if it lacks a backup, that of the default store.
func (r *Runner) ownStoreWith(ctx context.Context, n model.Network, name string) string {
	if n.Desired.Backup.Target == "" {
		return "" // there is no choice, so do not wait for the store
	}
	st, err := r.storeOf(n.ID, n.Desired.Backup.Target)
	if err == nil {
		_, err = backup.Read(ctx, st, name)
	}
	if errors.Is(err, backupstore.ErrNotFound) {
		return ""
	}
	return n.Desired.Backup.Target
}

// restoreError turns the error of a backup that cannot be fetched into one with advice for the
// client. An operation fails at once after such an error, and retries after any other.
func restoreError(err error) error {
	switch {
	case errors.Is(err, backup.ErrDamaged), errors.Is(err, backup.ErrUnexpected):
		return &model.Error{Code: model.CodeBackupDamaged, Message: err.Error() + ". This backup was not used. Restore from another backup."}
	case errors.Is(err, backupstore.ErrNotFound):
		return &model.Error{Code: model.CodeBackupNotFound, Message: err.Error() + ". To list backups: synod backup list NETWORK."}
	case errors.Is(err, backupstore.ErrArchived), errors.Is(err, backupstore.ErrDenied):
		return &model.Error{Code: model.CodeInvalidBackupStore, Target: model.TargetAddress, Message: err.Error()}
	}
	return err
}

// storeError returns the error of a store as a *model.Error. A client learns no cause from any other.
func storeError(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, backup.ErrLocked) {
		return &model.Error{Code: model.CodeBackupLocked, Message: err.Error()}
	}
	if known, ok := errors.AsType[*model.Error](restoreError(err)); ok {
		return known
	}
	return &model.Error{Code: model.CodeBackupStoreFailed, Message: err.Error()}
}
