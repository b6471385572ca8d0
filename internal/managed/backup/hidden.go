package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// manifestVersionsMax bounds the invalid versions of a manifest that LastVersion reads.
const manifestVersionsMax = 20

// Version is a manifest that a bucket keeps. A manifest is written last, so the store as of that time has
// the backup's files, whatever happened to them later.
type Version struct {
	Manifest *Manifest
	AsOf     time.Time
}

// LastVersion returns the newest valid version of a backup's manifest, also if it is hidden. The error wraps
// ErrNotFound if there is none, or if the store keeps no versions.
func LastVersion(ctx context.Context, st backupstore.Store, name string) (Version, error) {
	bucket, err := backupstore.BucketOf(st)
	if err := errors.Join(err, CheckName(name)); err != nil {
		return Version{}, err
	}
	if bucket == nil {
		return Version{}, backupstore.ErrNotFound
	}
	earlier := bucket
	for range manifestVersionsMax {
		written, err := earlier.LastWritten(ctx, name+"/"+manifestName)
		if err != nil {
			return Version{}, err
		}
		m, err := Read(ctx, bucket.AsOf(written), name)
		if !errors.Is(err, ErrDamaged) {
			return Version{m, written.UTC()}, err
		}
		earlier = bucket.At(written.Add(-time.Nanosecond))
	}
	return Version{}, backupstore.ErrNotFound
}

// Hidden returns the backups whose manifests were deleted or overwritten, and that the store still keeps.
func Hidden(ctx context.Context, st backupstore.Store) ([]Version, error) {
	bucket, err := backupstore.BucketOf(st)
	if bucket == nil {
		return nil, err
	}
	names, err := bucket.AsOf(time.Now()).Dirs(ctx)
	if errors.Is(err, backupstore.ErrNotImplemented) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var hidden []Version
	for _, name := range names {
		if CheckName(name) != nil {
			continue
		}
		_, err := Read(ctx, st, name)
		if errors.Is(err, backupstore.ErrNotFound) || errors.Is(err, ErrDamaged) {
			var last Version
			if last, err = LastVersion(ctx, st, name); err == nil {
				hidden = append(hidden, last)
			}
		}
		if err != nil && !errors.Is(err, backupstore.ErrNotFound) && !errors.Is(err, backupstore.ErrArchived) {
			return nil, err
		}
	}
	return hidden, nil
}

// SuggestVersion adds to the error about a missing or damaged backup how to read an earlier version, if the
// store has one. It returns other errors as they are.
func SuggestVersion(ctx context.Context, st backupstore.Store, name string, failure error) error {
	if !errors.Is(failure, backupstore.ErrNotFound) && !errors.Is(failure, ErrDamaged) {
		return failure
	}
	if bucket, err := backupstore.BucketOf(st); err != nil || bucket == nil || bucket.IsPast() {
		return failure
	}
	last, err := LastVersion(ctx, st, name)
	if err != nil {
		return failure
	}
	return fmt.Errorf("%w; %w: to read the backup as it was written, pass --as-of %s", failure, ErrHasVersion, last.AsOf.Format(time.RFC3339Nano))
}

// ErrHasVersion is wrapped by the errors to which SuggestVersion has added its advice.
var ErrHasVersion = errors.New("the bucket keeps earlier versions")
