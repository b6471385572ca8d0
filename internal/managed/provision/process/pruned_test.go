package process

import (
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/driver"
)

func TestSavedFileGoesOnlyWhenEachNodeHasItsPrunedCopy(t *testing.T) {
	const whole, pruned, partly = "ledger_1-9.committed", "ledger_1-9.pruned_9", "ledger_10-19.pruned_12"
	d := newTestDriver(t, t.TempDir())
	putFiles(t, d.kept("net-1"), map[string]string{whole: "a"})
	putFiles(t, d.home("net-1", 0), map[string]string{"ledger/" + pruned: "b", "ledger/" + partly: "c"})
	putFiles(t, d.home("net-1", 1), map[string]string{"ledger/" + partly: "c"})
	testkit.NoError(t, d.SaveLedger(t.Context(), "net-1", 1))
	has := func(name string) bool {
		testkit.NoError(t, d.DropPruned(t.Context(), "net-1"))
		return exists(filepath.Join(d.kept("net-1"), name))
	}
	if !has(whole) || !has(partly) {
		t.Error("a file is gone that node 1 may read")
	}
	putFiles(t, d.home("net-1", 1), map[string]string{"ledger/" + pruned: "b"})
	if has(whole) || !has(partly) {
		t.Error("want only the whole file gone")
	}
}

func TestRecoveryOfAPrunedLedgerGetsAllSnapshots(t *testing.T) {
	const older, newest = "snapshots/snapshot_9_10.committed", "snapshots/snapshot_19_20.committed"
	d, home := newTestDriver(t, t.TempDir()), t.TempDir()
	putFiles(t, d.home("net-1", 0), map[string]string{"ledger/ledger_1-9.pruned_5": "a", "ledger/ledger_10": "b", older: "c", newest: "not valid"})
	testkit.NoError(t, d.takeOver(t.Context(), home, "net-1", driver.Recover{}))
	if !exists(filepath.Join(home, older)) || !exists(filepath.Join(home, "ledger/ledger_1-9.pruned_5")) {
		t.Error("the node lacks the pruned file, or the snapshot that can stand in for a damaged newest one")
	}
}
