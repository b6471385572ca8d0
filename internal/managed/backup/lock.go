package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/copying"
)

// lockAheadMax bounds how much longer than a manifest its files are retained.
const lockAheadMax = 30 * 24 * time.Hour

// Locked says that the files of a backup up to the entry Last are retained until a time. Like a [Base], it
// must not rest on the store's word.
type Locked struct {
	Until time.Time   `json:"until"`
	Last  synod.SeqNo `json:"last"`
	Open  synod.SeqNo `json:"open,omitempty"` // as in the manifest
	// Rest leads to the earlier files, which LockSome has left for its next call.
	Rest *Earlier `json:"-"`
}

// from returns the entry from which on the files and lists of a later manifest may be new.
func (l Locked) from(m *Manifest) synod.SeqNo {
	if l.Open != 0 && l.Open != m.Open { // a complete file has replaced the pieces
		return l.Open - 1
	}
	return l.Last
}

// Lock makes the store retain all files of a backup at least as long as its manifest. A bucket counts the
// retention from the upload, so it would end first for the files that earlier backups have stored.
//
// was is the result for the previous backup, or zero. Lock retains files for up to one more period, so
// that most calls change only the new ones. The result is zero if the store does not retain the manifest.
func Lock(ctx context.Context, st backupstore.Store, m *Manifest, was Locked) (Locked, error) {
	return lock(ctx, st, m, was, math.MaxInt)
}

// lockStepFiles is the number of files after which LockSome reads no further list.
const lockStepFiles = 200

// LockSome is Lock for a continuous backup, which copies nothing while its locks are extended. With many files, that
// would take hours. So each call retains the new files, and only some of the earlier ones. Call it until Rest is nil.
func LockSome(ctx context.Context, st backupstore.Store, m *Manifest, was Locked) (Locked, error) {
	return lock(ctx, st, m, was, lockStepFiles)
}

func lock(ctx context.Context, st backupstore.Store, m *Manifest, was Locked, stepFiles int) (Locked, error) {
	locker, ok := st.(backupstore.Locker)
	if !ok {
		return Locked{}, nil
	}
	want, err := locker.Retention(ctx, m.Name+"/"+manifestName)
	if err != nil || want.Until.IsZero() {
		return Locked{}, err
	}
	if !was.Until.Before(want.Until) {
		locked, err := m.retain(ctx, st, locker, was, backupstore.Retention{Mode: want.Mode, Until: was.Until}, stepFiles)
		if !errors.Is(err, backupstore.ErrRetentionDenied) {
			return locked, err
		}
	}
	// A bucket policy may limit the retention. So ask for less and less, and at last for that of the manifest.
	most := min(max(want.Until.Sub(m.UpdatedAt), 0), lockAheadMax)
	var locked Locked
	for _, ahead := range []time.Duration{most, most / 4, most / 32, 0} {
		// S3 takes whole seconds. Rounding up could exceed a limit that equals the default retention.
		until := want.Until.Add(ahead).Truncate(time.Second)
		locked, err = m.retain(ctx, st, locker, Locked{}, backupstore.Retention{Mode: want.Mode, Until: until}, stepFiles)
		if !errors.Is(err, backupstore.ErrRetentionDenied) {
			break
		}
	}
	return locked, err
}

// unretained returns the files and lists that was does not cover. It stops at about stepFiles, and rest leads to the
// others. The file with the last covered entry is included, because a new list may end with it.
func (m *Manifest) unretained(ctx context.Context, st backupstore.Store, was Locked, stepFiles int) (files []File, rest *Earlier, err error) {
	files, rest = slices.Clone(m.Files), m.Earlier
	if was.Last > 0 {
		var lists []File
		files, lists, err = m.contents(ctx, st, was.from(m))
		if err != nil {
			return nil, nil, err
		}
		files, rest = append(files, lists...), was.Rest
	}
	var shown copying.Listing
	for rest != nil && len(files) < stepFiles {
		l, size, err := m.readList(ctx, st, rest)
		if err != nil {
			return nil, nil, err
		}
		shown.Add(ctx, len(l.Files), size)
		files = append(append(files, l.Files...), File{Path: rest.path(), SizeBytes: size})
		rest = l.Earlier
	}
	return files, rest, nil
}

// retain extends the retention of the files that was does not cover.
func (m *Manifest) retain(ctx context.Context, st backupstore.Store, locker backupstore.Locker, was Locked, want backupstore.Retention, stepFiles int) (Locked, error) {
	files, rest, err := m.unretained(ctx, st, was, stepFiles)
	if err != nil {
		return Locked{}, err
	}
	meter := progress.Begin(ctx, "extending the retention", sizeOf(nil, files))
	for _, f := range files {
		has, err := locker.Retention(ctx, m.key(f.Path))
		if err == nil && has.Until.Before(want.Until) {
			err = locker.Retain(ctx, m.key(f.Path), backupstore.Retention{Mode: backupstore.Stricter(has.Mode, want.Mode), Until: want.Until})
		}
		if err != nil {
			return Locked{}, fmt.Errorf("backup %s is complete, but Object Lock does not protect all its files until %s: %w", m.Name, want.Until.UTC().Format(time.RFC3339), err)
		}
		meter.Add(f.SizeBytes)
	}
	return Locked{Until: want.Until, Last: m.Last, Open: m.Open, Rest: rest}, nil
}
