package backupjob

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

const (
	// expireEvery is the time between two searches for final backups that have expired.
	expireEvery = 10 * time.Minute
	// expireTriedFor is how long after a deletion the server still calls a store that only the deleted network has named.
	expireTriedFor = 90 * 24 * time.Hour
)

// expireFinal deletes the final backups whose time is over. It touches only those of networks that this server has
// deleted: another server may share the store, or may have been given a copy of it for a restore.
func (r *Runner) expireFinal(ctx context.Context, existing []model.Network) {
	deleted, err := r.o.Deleted(ctx)
	if err != nil {
		r.o.Log.ErrorContext(ctx, "failed to read deleted networks", "err", err.Error())
	}
	if len(deleted) == 0 {
		return
	}
	addresses := map[string]bool{}
	for name := range r.o.Stores.Named {
		addresses["store:"+name] = true
	}
	for _, n := range deleted {
		if n.Desired.Backup.Target != "" && r.within(n.At, expireTriedFor) {
			addresses[n.Desired.Backup.Target] = true
		}
	}
	for address := range addresses {
		err := r.expireIn(ctx, address, deleted, existing)
		if err != nil && ctx.Err() == nil {
			r.o.Log.WarnContext(ctx, "failed to delete expired final backups; retrying", "store", model.Redact(address), "err", err.Error())
		}
	}
}

func (r *Runner) expireIn(ctx context.Context, address string, deleted []model.Deleted, existing []model.Network) (failed error) {
	ctx, cancel := progress.Watch(ctx, surveyStalled)
	defer cancel()
	st, err := r.openStore(address)
	if err != nil {
		return err
	}
	names, err := st.Dirs(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		// Members may take days to open a restored service. Until then, nothing shows that it can replace the backup.
		needsIt := func(n model.Network) bool {
			return n.Desired.RestoreFrom != nil && n.Desired.RestoreFrom.Share == name && !isOpen(n)
		}
		if !model.ParseBackupName(name).Final || slices.ContainsFunc(existing, needsIt) {
			continue
		}
		m, err := backup.Read(ctx, st, name)
		if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, backup.ErrDamaged) {
			continue
		}
		isOwner := func(n model.Deleted) bool { return strings.EqualFold(n.ID.ResourceID(), m.Network) }
		if err == nil && slices.ContainsFunc(deleted, isOwner) && r.o.Now().After(recordOf(m, address).ExpiresAt) {
			err = backup.Delete(ctx, st, name)
			r.searchAgain()
		}
		failed = errors.Join(failed, err)
	}
	return failed
}
