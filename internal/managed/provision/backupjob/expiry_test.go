package backupjob

import (
	"context"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/backup/backupstore"
)

// expiring is a store with a lifecycle rule.
type expiring struct {
	backupstore.Store
	backupstore.Locker
}

func (expiring) Retention(context.Context, string) (backupstore.Retention, error) {
	return backupstore.Retention{Expires: time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)}, nil
}

func TestNoBackupSharesFilesThatExpire(t *testing.T) {
	o, st, made := backedUp(t)
	r := New(o)
	note, err := r.protect(t.Context(), testID, expiring{Store: st}, made)
	if err != nil || !strings.Contains(note, "deletes files of this backup at 2027-02-01") {
		t.Errorf("got %q, %v, want a backup, with the date", note, err)
	}
	if r.loadBase(t.Context(), testID, st) != nil {
		t.Error("the next backup would share its files")
	}
}
