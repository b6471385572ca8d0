package backupjob

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

func TestContinuousBackupDoesNotDelayAScheduledOne(t *testing.T) {
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	now := time.Date(2026, 5, 8, 12, 0, 0, 0, time.UTC)
	m := New(Options{Store: store, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return now }})
	id := model.NetworkID{Subscription: "s", Group: "g", Name: "bank"}
	n := model.Network{ID: id, Desired: model.Desired{Backup: model.BackupPolicy{Every: 24 * time.Hour, Continuous: true}}}
	n.Status = model.Status{MadeAt: now.Add(-72 * time.Hour), RunningState: model.RunningActive}
	if !m.due(t.Context(), n) {
		t.Error("the first is not due after three days")
	}
	m.recordBackup(id, model.BackupRecord{Share: "bank-20260508-110000", At: now.Add(-time.Hour)})
	m.recordBackup(id, model.BackupRecord{Share: "bank-live-1", At: now.Add(-time.Minute), Continual: true})
	m.Report(&n)
	if last := n.Status.LastBackup; last == nil || !last.Continual {
		t.Errorf("the last is %+v", last)
	}
	if m.due(t.Context(), n) {
		t.Error("due an hour after the last")
	}
	now = now.Add(23 * time.Hour)
	if !m.due(t.Context(), n) {
		t.Error("not due a day after the last")
	}
}

// lockedStore does not delete what it has locked, as a bucket with Object Lock.
type lockedStore struct {
	backup.Store
	locked string
}

func (s *lockedStore) Delete(ctx context.Context, key string) error {
	if strings.HasPrefix(key, s.locked+"/") {
		return errors.New("its retention has not ended")
	}
	return s.Store.Delete(ctx, key)
}

// TestLockedBackupDoesNotStopPruning: a backup that cannot be deleted yet does not keep older ones.
func TestLockedBackupDoesNotStopPruning(t *testing.T) {
	dir, err := backup.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"n-1", "n-2", "n-3"} { // the first is the oldest
		manifest := fmt.Sprintf(`{"format":1,"name":%q,"network":"/n","scheduled":true,"created_at":"2026-05-0%sT00:00:00Z","files":[]}`, name, name[2:])
		if err := dir.Put(t.Context(), name+"/manifest.json", strings.NewReader(manifest), int64(len(manifest))); err != nil {
			t.Fatal(err)
		}
	}
	err = prune(t.Context(), &lockedStore{dir, "n-2"}, "/n", time.Time{}, 1)
	if err == nil || err.Error() != "1 of 2 could not be deleted: its retention has not ended" {
		t.Errorf("got %v, want an error that counts 1 of 2 as retained", err)
	}
	left, _, err := backup.List(t.Context(), dir)
	if err != nil || len(left) != 2 || left[0].Name != "n-3" || left[1].Name != "n-2" {
		t.Errorf("left %v, %v", left, err)
	}
	// A network that was created after n-2 leaves this backup of its predecessor alone.
	if err := prune(t.Context(), dir, "/n", left[0].CreatedAt, 1); err != nil {
		t.Error(err)
	}
	if _, err := backup.Read(t.Context(), dir, "n-2"); err != nil {
		t.Error(err)
	}
}

func TestReplacedSnapshotsStayForARestore(t *testing.T) {
	t.Parallel()
	st, err := backup.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r, now := New(Options{Key: keyByName}), time.Now()
	for i, want := range []int{1, 2, 3, 4, 4, 5, 4} {
		now = now.Add(snapshotGrace / 2)
		file := fmt.Sprintf("snapshots/snapshot_%d_%d.committed", i+1, i+2)
		if err := st.Put(t.Context(), "live/"+file, strings.NewReader("a"), 1); err != nil {
			t.Fatal(err)
		}
		if err := r.tendLive(t.Context(), testID, st, &backup.Manifest{Name: "live", UpdatedAt: now, Files: []backup.File{{Path: file}}}); err != nil {
			t.Fatal(err)
		}
		if left, err := st.List(t.Context(), "live/"); err != nil || len(left) != want {
			t.Errorf("round %d: got %v, %v, want %d snapshots", i, left, err, want)
		}
	}
}
