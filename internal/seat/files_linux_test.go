package seat

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/hostfile"
	"synod/internal/store/ledger"
)

// A FIFO that is opened blocks, and fails these tests by their time limit.
func TestPlantedFilesAreNotRead(t *testing.T) {
	outside := filepath.Join(t.TempDir(), "outside")
	testkit.NoError(t, os.WriteFile(outside, []byte(`{"version": 1}`), 0o600))
	for kind, plant := range map[string]func(name string) error{
		"link": func(name string) error { return os.Symlink(outside, name) },
		"FIFO": func(name string) error { return syscall.Mkfifo(name, 0o600) },
	} {
		h := &host{Config: Config{Dir: t.TempDir()}}
		dir := home{dir: h.Dir}
		for _, name := range []string{stateFile, NodeCertificateFile, ServiceCertificateFile, "ledger_1-2.committed"} {
			testkit.NoError(t, plant(dir.path(name)))
		}
		err := h.load()
		if !errors.Is(err, hostfile.ErrRefused) {
			t.Errorf("%s: got %v, want a refusal", kind, err)
		}
		text, _ := dir.certificate(ServiceCertificateFile)
		if text != nil || dir.nodeID() != "" || isSame(t.Context(), nil, "", dir.path("ledger_1-2.committed")) {
			t.Errorf("%s: it was read", kind)
		}
	}
}

func TestALinkedLockCreatesNoFile(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	testkit.NoError(t, os.Symlink(filepath.Join(outside, "new"), filepath.Join(dir, lockFile)))
	_, err := lockDir(dir)
	if err == nil || len(testkit.Must(os.ReadDir(outside))) > 0 {
		t.Errorf("got %v, want a refusal and no new file", err)
	}
}

func TestASwappedDirectoryLeadsNowhere(t *testing.T) {
	h := &host{Config: Config{Dir: t.TempDir()}}
	empty := func(home) error { return nil }
	first := testkit.Must(h.newHome(&disk{}, empty))
	nodes, outside := filepath.Dir(first.dir), filepath.Join(t.TempDir(), "outside")
	testkit.NoError(t, os.Rename(nodes, outside))
	testkit.NoError(t, os.Symlink(outside, nodes))

	_, made := h.newHome(&disk{homes: []home{first}}, empty)
	removed := h.removeHome(first)
	left := testkit.Must(os.ReadDir(outside))
	if made == nil || removed == nil || len(left) != 1 || left[0].Name() != "1" {
		t.Errorf("got %v, %v and %v, want two refusals and no change", made, removed, left)
	}

	testkit.NoError(t, os.Remove(nodes))
	testkit.NoError(t, syscall.Mkfifo(nodes, 0o600))
	_, listed := h.homes()
	if listed == nil || ledger.Disk().SyncDir(nodes) == nil || h.makeDir(first, LedgerDir) == nil {
		t.Error("a FIFO counts as a directory")
	}
}
