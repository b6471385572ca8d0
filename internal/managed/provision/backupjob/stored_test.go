package backupjob

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/managed/model"
)

func TestBackupWithADamagedManifestIsDeleted(t *testing.T) {
	g := newRig(t, model.BackupPolicy{})
	m := g.backUp()
	g.must(os.WriteFile(filepath.Join(g.dir, m.Name, "manifest.json"), []byte("{"), 0o600))
	_, err := g.r.Find(t.Context(), "", m.Name)
	damaged, ok := errors.AsType[*model.ManifestError](err)
	if !ok || damaged.Backup.Network != testID.ResourceID() {
		t.Fatalf("got %#v, want the backup with its network", err)
	}
	g.must(g.r.DeleteBackup(t.Context(), damaged.Backup))
	if _, err := os.Stat(g.fileOf(m)); !errors.Is(err, os.ErrNotExist) || g.listed(m.Name).Share != "" {
		t.Errorf("the backup or its file is still there: %v", err)
	}
}

func TestContinuousBackupIsListedWithoutSharesUntilItHasTheOpening(t *testing.T) {
	g := newRig(t, model.BackupPolicy{Continuous: true})
	for _, step := range []struct {
		status    string
		committed uint64
		noShares  bool
	}{{"Opening", 1, true}, {"Open", 0, true}, {"Open", 1000, true}, {"Open", 1, false}, {"Open", 1000, false}} {
		g.n.Status.ServiceStatus = step.status
		_, err := g.r.extendContinuous(t.Context(), g.n, g.st, "live", commitPoint{seqno: step.committed})
		g.must(err)
		if got := g.listed("live"); got.NoRecoveryShares != step.noShares {
			t.Errorf("%+v: got %+v", step, got)
		}
	}
}
