package qemu

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/image/launch"
	"synod/internal/image/vm"
	"synod/internal/lab/testkit"
	"synod/internal/managed/provision/process"
)

func TestNextMachineGetsTheCertificatesOfTheChip(t *testing.T) {
	r := newRig(t)
	r.start(`echo '{"file":"endorsements/ab_01.pem","content":"YQ=="}' >&4
echo '{"file":"endorsements/../escaped.pem","content":"YQ=="}' >&4
` + obedient)
	testkit.NoError(t, r.Stop(t.Context(), "bank", 0, true))
	r.start(`exit 0`)
	files := t.TempDir()
	testkit.NoError(t, vm.ExtractDisk(t.Context(), r.file("1", diskFile), files, launch.EndorsementsDir))
	got, err := os.ReadFile(filepath.Join(files, launch.EndorsementsDir, "ab_01.pem")) //nolint:gosec // the test's own
	if string(got) != "a" {
		t.Errorf("got %q, %v, want the first machine's file", got, err)
	}
	_, err = os.Stat(r.file("0", "../../escaped.pem"))
	if err == nil {
		t.Error("a guest has written outside the cache")
	}
}

func TestGuestsCannotFillTheCache(t *testing.T) {
	home := filepath.Join(t.TempDir(), "nodes", "0")
	for i := range endorsementsMax + 3 {
		testkit.NoError(t, keepEndorsement(home, fmt.Sprintf("%d.pem", i), []byte("a")))
	}
	files, err := os.ReadDir(filepath.Join(home, process.EndorsementsDir))
	if len(files) != endorsementsMax {
		t.Errorf("got %d files, %v, want %d", len(files), err, endorsementsMax)
	}
}
