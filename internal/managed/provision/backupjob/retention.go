package backupjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"synod/internal/base/progress"
	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// prune deletes the backups that a network's policy no longer keeps. The caller has just checked a restorable
// backup, whose name is checked; it stays whatever the times in the manifests say. If the store refuses to delete a
// backup, for example because of Object Lock, prune continues with the others.
func prune(ctx context.Context, st backup.Store, n model.Network, checked string) error {
	if n.Desired.Backup.Keep <= 0 {
		return nil
	}
	names, err := namesOf(ctx, st, n.ID)
	if err != nil {
		return err
	}
	first, err := continuousName(n)
	if err != nil {
		return err
	}
	growing := chainName(first, newestChain(names, first))
	var covered []backup.Entry
	for _, name := range names {
		e, ok, err := lookOwn(ctx, st, n, name)
		if err != nil {
			return err
		}
		progress.Report(ctx, progress.Status{Step: "finding old backups"})
		// Without its manifest, nothing proves that the policy has made a backup.
		if m := e.Manifest; ok && m != nil && (m.Scheduled || m.Continuous) && name != growing {
			covered = append(covered, e)
		}
	}
	old := slices.DeleteFunc(expired(covered, n.Desired.Backup), func(name string) bool { return name == checked })
	refused := 0
	var refusal error
	for _, name := range old {
		if err := backup.Delete(ctx, st, name); err != nil && !errors.Is(err, backup.ErrNotFound) {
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
	slices.SortStableFunc(covered, func(a, b backup.Entry) int { return b.Manifest.UpdatedAt.Compare(a.Manifest.UpdatedAt) })
	scheduled := policy.Every > 0
	kept := 0
	for _, e := range covered {
		switch m := e.Manifest; {
		case m.Scheduled && !scheduled:
		case kept >= policy.Keep:
			names = append(names, e.Name)
		case m.Scheduled == scheduled && e.Damage == "" && (!m.NoRecoveryShares || covered[0].Manifest.NoRecoveryShares):
			// While the service is not open, no backup has shares. They count then, or none would ever expire.
			kept++
		}
	}
	return names
}
