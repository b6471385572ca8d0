package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
)

// Object Lock protects versions. A bucket accepts the delete of a locked object, and hides it. So this package
// looks at the locks before it deletes what a backup needs. Claims and the remains of failed backups are
// deleted regardless: they would block later backups, and no restore reads them.

// ErrLocked means that a backup was not deleted because of a retention period or a legal hold.
var ErrLocked = errors.New("it is protected by Object Lock")

// lockedFilesMax bounds the locked files among which a refusal looks for the latest date.
const lockedFilesMax = 64

// retentionOf returns the retention of an object. It is zero if the object is gone.
func retentionOf(ctx context.Context, st backupstore.Store, key string) (backupstore.Retention, error) {
	locker, ok := st.(backupstore.Locker)
	if !ok {
		return backupstore.Retention{}, nil
	}
	r, err := locker.Retention(ctx, key)
	if errors.Is(err, backupstore.ErrNotFound) {
		return backupstore.Retention{}, nil
	}
	return r, err
}

// checkUnlocked returns ErrLocked if the delete of a complete backup would remove a locked object. objects
// are those in its own directory, and own are its claims. A series goes with its last claim.
func checkUnlocked(ctx context.Context, st backupstore.Store, name string, objects []backupstore.Object, own []claim) error {
	for _, c := range own {
		others, err := claims(ctx, st, func(o claim) bool { return o.series == c.series && o != c })
		if err != nil {
			return err
		}
		if len(others) > 0 {
			continue
		}
		shared, err := st.List(ctx, seriesDir(c.series))
		if err != nil {
			return err
		}
		objects = slices.Concat(objects, shared)
	}
	var until time.Time
	locked := 0
	meter := progress.Begin(ctx, "reading the retention", 0)
	for _, o := range objects {
		r, err := retentionOf(ctx, st, o.Key)
		if err != nil {
			return err
		}
		if r.LegalHold {
			return fmt.Errorf("cannot delete backup %s: %w until the legal hold on %s is removed", name, ErrLocked, o.Key)
		}
		if r.Until.After(until) {
			until = r.Until
		}
		if r.InForce() {
			locked++
		}
		if locked == lockedFilesMax {
			break
		}
		meter.Add(o.SizeBytes)
	}
	if locked > 0 {
		return fmt.Errorf("cannot delete backup %s: %w until %s", name, ErrLocked, until.UTC().Format(time.RFC3339))
	}
	return nil
}

// deleteUnlocked deletes files that no backup needs any more. It leaves locked ones for a later call.
func deleteUnlocked(ctx context.Context, st backupstore.Store, files []backupstore.Object) error {
	var unlocked []backupstore.Object
	for _, o := range files {
		r, err := retentionOf(ctx, st, o.Key)
		if err != nil {
			return err
		}
		if !r.InForce() {
			unlocked = append(unlocked, o)
		}
	}
	return deleteAll(ctx, st, unlocked)
}
