package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/operator/internal/pods"
)

func TestOnlyAMissingMarkerHasItsExitCode(t *testing.T) {
	disk := t.TempDir()
	if got := exitCode(findMark(disk)); got != pods.ExitNoMarker {
		t.Errorf("an empty disk: got %d, want %d", got, pods.ExitNoMarker)
	}
	if err := mark(disk); err != nil {
		t.Fatal(err)
	}
	if got := exitCode(findMark(disk)); got != 0 {
		t.Errorf("a disk with the marker: got %d, want 0", got)
	}
	if got := exitCode(findMark(disk + "/" + marker)); got != 1 {
		t.Errorf("a disk that cannot be read: got %d, want 1", got)
	}
}

func TestReachReportsDamage(t *testing.T) {
	disk := t.TempDir()
	dir, out := filepath.Join(disk, pods.LedgerDir), filepath.Join(disk, "out")
	err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "ledger_1"), []byte("opens, but is damaged"), 0o600), reach(t.Context(), disk, out, false))
	if got, _ := os.ReadFile(filepath.Clean(out)); err != nil || !strings.Contains(string(got), `"damaged":true`) {
		t.Errorf("got %s and %v, want a damaged ledger", got, err)
	}
}

func TestReachReportsAGapThatWouldEndARecovery(t *testing.T) {
	const whole = "../../../e2e/managed/testdata/release-0.2.0/data/backups/bank-20261226-042103"
	const snapshot, early = "snapshots/snapshot_28_29.committed", "ledger/ledger_11-18.committed"
	for name, tt := range map[string]struct {
		without []string
		missing synod.SeqNo
	}{
		"a whole ledger":                 {nil, 0},
		"no snapshot":                    {[]string{snapshot}, 0},
		"a gap before the snapshot":      {[]string{early, "ledger/ledger_19-28.committed"}, 0},
		"a gap that no snapshot bridges": {[]string{early, snapshot}, 11},
	} {
		disk := t.TempDir()
		testkit.NoError(t, os.CopyFS(disk, os.DirFS(whole)))
		for _, file := range tt.without {
			testkit.NoError(t, os.Remove(filepath.Join(disk, file)))
		}
		got := reachOf(t, disk)
		if got.Missing != tt.missing || got.Damaged != (tt.missing != 0) {
			t.Errorf("%s: got %+v, want %d as the first missing entry", name, got, tt.missing)
		}
	}
}

func TestReachReportsFilesFromBeforeACatchUp(t *testing.T) {
	disk := t.TempDir()
	testkit.NoError(t, os.MkdirAll(filepath.Join(disk, pods.LedgerDir, "before_29"), 0o700))
	if !reachOf(t, disk).Gap {
		t.Error("want a gap, so that the disk stays unless another one has these files")
	}
}

func reachOf(t *testing.T, disk string) (r pods.Reach) {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	testkit.NoError(t, reach(t.Context(), disk, out, false))
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile(out)), &r))
	return r
}

func TestFetchTakesOnlyTheBackupOfItsService(t *testing.T) {
	const data, name = "../../../e2e/managed/testdata/release-0.2.0/data", "bank-20261226-042103"
	bucket := httptest.NewServer(http.FileServer(http.Dir(data)))
	defer bucket.Close()
	own := model.ServiceKey(nodefiles.OpenService(t.Context(), filepath.Join(data, "backups", name, "ledger")))
	for key, want := range map[string]error{own: nil, strings.Repeat("0", 64): backup.ErrUnexpected, "": trusted.ErrEmpty} {
		c := newFetchCommand()
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		c.SetArgs([]string{"s3://key:secret@backups?region=test&endpoint=" + bucket.URL, name, t.TempDir(), pods.ServiceKey, key})
		if err := c.ExecuteContext(t.Context()); !errors.Is(err, want) {
			t.Errorf("key %q: got %v, want %v", key, err, want)
		}
	}
}
