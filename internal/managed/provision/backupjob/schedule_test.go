package backupjob

import (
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
	if !m.due(n) {
		t.Error("the first is not due after three days")
	}
	m.recordBackup(n, model.BackupRecord{Share: "bank-20260508-110000", At: now.Add(-time.Hour)})
	m.changeState(id, func(s *backupState) {
		s.continuous.record = model.BackupRecord{Share: "bank-live-1", At: now.Add(-time.Minute), Continuous: true}
	})
	m.Report(&n)
	if last := n.Status.LastBackup; last == nil || !last.Continuous {
		t.Errorf("the last is %+v", last)
	}
	if m.due(n) {
		t.Error("due an hour after the last")
	}
	now = now.Add(23 * time.Hour)
	if !m.due(n) {
		t.Error("not due a day after the last")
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
		if err := r.pruneAndLock(t.Context(), testID, st, &backup.Manifest{Name: "live", UpdatedAt: now, Files: []backup.File{{Path: file}}}); err != nil {
			t.Fatal(err)
		}
		if left, err := st.List(t.Context(), "live/"); err != nil || len(left) != want {
			t.Errorf("round %d: got %v, %v, want %d snapshots", i, left, err, want)
		}
	}
}
