package backupjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/crypto/identity"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/model"
)

// prune deletes the backups that a network's policy no longer keeps. The caller has just checked a restorable
// backup, whose name is checked; it stays whatever the manifests say. If the store refuses to delete a
// backup, for example because of Object Lock, prune continues with the others.
func prune(ctx context.Context, st backupstore.Store, n model.Network, checked string) error {
	if n.Desired.Backup.Keep <= 0 || n.HistoryInDoubt() {
		return nil
	}
	names, err := namesOf(ctx, st, n.ID)
	if err != nil {
		return err
	}
	present := presentChain(n, names)
	var covered []backup.Entry
	for _, name := range names {
		e, ok, err := lookOwn(ctx, st, n, name)
		if err != nil {
			return err
		}
		progress.Report(ctx, progress.Status{Step: "finding old backups"})
		// Without its manifest, nothing proves that the policy has made a backup.
		m := e.Manifest
		if !ok || m == nil {
			continue
		}
		// Owners attach a network again after a rollback, which can keep the key. An earlier backup may have what was lost.
		if n.IsAttached() && (m.CreatedAt.Before(n.CreatedAt) || m.CreatedAt.Before(n.Desired.LossAcceptedAt)) {
			continue
		}
		growing := name == present && (n.Desired.Backup.Continuous || identity.SameKey(m.Service, n.Status.ServiceCertificate))
		if (m.Scheduled || m.Continuous) && !growing {
			covered = append(covered, e)
		}
	}
	old := slices.DeleteFunc(expired(covered, n.Desired.Backup), func(name string) bool { return name == checked })
	refused := 0
	var refusal error
	for _, name := range old {
		if err := backup.Delete(ctx, st, name); err != nil && !errors.Is(err, backupstore.ErrNotFound) {
			refused++
			refusal = cmp.Or(refusal, err)
		}
	}
	if refused > 0 {
		return fmt.Errorf("%d of %d could not be deleted: %w", refused, len(old), refusal)
	}
	return nil
}

// expired returns the backups that are older than the last policy.Keep restorable scheduled ones. covered are
// scheduled backups, and continuous ones that have ended. Without a schedule, the continuous ones count instead, and
// only they expire.
func expired(covered []backup.Entry, policy model.BackupPolicy) (names []string) {
	slices.SortStableFunc(covered, func(a, b backup.Entry) int { return backup.NewestFirst(a.Manifest, b.Manifest) })
	scheduled := policy.Every > 0
	kept := 0
	var oldestKept time.Time
	for _, e := range covered {
		switch m := e.Manifest; {
		case m.Scheduled && !scheduled:
		case kept >= policy.Keep && m.Number == 0 && m.UpdatedAt.After(oldestKept):
			// Backups without a number come last. But the server may have gone back to an earlier release for a while.
		case kept >= policy.Keep:
			names = append(names, e.Name)
		case m.Scheduled == scheduled && e.Damage == "" && (!m.NoRecoveryShares || covered[0].Manifest.NoRecoveryShares):
			// While the service is not open, no backup has shares. They count then, or none would ever expire.
			kept++
			oldestKept = m.UpdatedAt
		}
	}
	return names
}
