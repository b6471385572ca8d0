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
	"synod/internal/managed/backup/backupstore"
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

func TestBackupThatFailedUnderAWrongClockIsRepeated(t *testing.T) {
	t.Parallel()
	const ahead = 40 * 24 * time.Hour
	g := newRig(t, model.BackupPolicy{Every: 24 * time.Hour})
	g.backUp()
	g.after(ahead).shows("False BackupOverdue")
	refusing := g.n
	refusing.Desired.Backup.Target = "store:none"
	_, err := g.r.Backup(t.Context(), refusing, model.Operation{Input: []byte(`{"scheduled":true}`)}, nil)
	if err == nil {
		t.Fatal("a backup without a store has succeeded")
	}
	g.after(time.Hour - ahead).shows("False BackupFailed")
	g.backUpWhenDue()
	if g.r.due(g.n) {
		t.Error("a backup is still due after the success")
	}
}

func TestReplacedSnapshotsStayForARestore(t *testing.T) {
	t.Parallel()
	st, err := backupstore.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r, now := New(Options{Key: keyByName}), time.Now()
	for i, want := range []int{1, 2, 3, 4, 4, 5, 4} {
		now = now.Add(backup.ReplacedGrace / 2)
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

func TestFirstBackupBeginsAtCreationAndGivesWay(t *testing.T) {
	t.Parallel()
	g := newRig(t, model.BackupPolicy{Every: 24 * time.Hour, Target: "store:default"})
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), func() time.Time { return g.now })
	g.must(err)
	t.Cleanup(func() { _ = store.Close() })
	g.Store = store
	g.ops = []model.Operation{{Kind: model.KindCreate, EndedAt: g.now}}
	g.n.Status.ServiceStatus = "Opening"
	if g.r.due(g.n) {
		t.Error("a backup is due before there are recovery shares")
	}
	g.n.Status.ServiceStatus = "Open"
	if !g.r.due(g.n) || !g.r.rested(t.Context(), g.n) {
		t.Fatal("the first backup does not begin when the service opens")
	}
	g.r.startScheduled(t.Context(), g.n)
	g.r.startScheduled(t.Context(), g.n) // it does not give way to itself
	first, err := store.Operations(t.Context(), g.n.ID, operationsSeen)
	if err != nil || len(first) != 1 {
		t.Fatalf("got %v, %v, want one operation", first, err)
	}
	own := model.Operation{Network: g.n.ID, Kind: model.KindBackup, RequestedBy: "token", Input: []byte("{}")}
	g.must(store.StartOperation(t.Context(), &own))
	earlyName, err := g.r.chooseName(t.Context(), g.st, g.n, first[0])
	g.must(err)
	ownName, err := g.r.chooseName(t.Context(), g.st, g.n, own)
	g.must(err)
	if ownName == earlyName {
		t.Error("two backups have the same name")
	}
	g.r = New(g.r.o)
	if !g.after(time.Minute).r.due(g.n) {
		t.Error("the first backup is forgotten after a restart")
	}
	g.backUp()
	if g.after(0).r.due(g.n) {
		t.Error("a second backup is due at once")
	}
}

func TestFirstBackupWaitsUnlessItIsUrgent(t *testing.T) {
	const day = 24 * time.Hour
	for policy, waits := range map[model.BackupPolicy]bool{
		{Every: day, Keep: 3}:                true,
		{Every: 7 * day}:                     true,
		{Every: time.Hour}:                   false,
		{Every: day, Continuous: true}:       false,
		{Every: day, Target: "store:bucket"}: false,
	} {
		got := firstAfter(model.Network{Desired: model.Desired{Backup: policy}})
		if (got > 0) != waits {
			t.Errorf("%+v: got %v, want a wait: %t", policy, got, waits)
		}
	}
}
