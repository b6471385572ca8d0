package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
