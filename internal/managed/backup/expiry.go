package backup

import (
	"context"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// Expiry returns when a lifecycle rule of the store removes the first ledger file of a backup, or zero. That is the
// file which earlier backups have stored first.
func Expiry(ctx context.Context, st backupstore.Store, m *Manifest) (time.Time, error) {
	locker, ok := st.(backupstore.Locker)
	if !ok {
		return time.Time{}, nil
	}
	files, _, err := m.contents(ctx, st, 0)
	first := slices.IndexFunc(files, func(f File) bool { return strings.HasPrefix(f.Path, "ledger/") })
	if err != nil || first < 0 {
		return time.Time{}, err
	}
	r, err := locker.Retention(ctx, m.key(files[first].Path))
	return r.Expires, err
}
