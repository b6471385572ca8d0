package sandbox

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/crypto/trusted"
)

// One recovery was killed after its node had written a new certificate, and the next while it replaced the
// directory with the only ledger.
func TestKilledRecoveryBeginsAgain(t *testing.T) {
	const lost, other = "../../node/testdata/release-0.2.0/", "../../node/testdata/release-0.1.0/"
	common := t.TempDir()
	s := &sandbox{Options: Options{Workspace: filepath.Join(t.TempDir(), "sandbox"), Nodes: 1, Messages: io.Discard}}
	s.Recover = &Recovery{Ledger: s.storage(0, "ledger"), Common: common}
	for name, from := range map[string]string{predecessorFile: lost, "service_cert.pem": other, "member0_privk.pem": other} {
		text, err := os.ReadFile(filepath.Clean(from + "service_cert.pem"))
		if err := errors.Join(err, os.WriteFile(filepath.Join(common, name), text, 0o600)); err != nil { //nolint:gosec // the test's directory
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(s.Recover.Ledger, os.DirFS(lost+"ledger")); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(s.Recover.Ledger, "ledger_1-2.committed")
	before, err := os.Stat(file)
	if err := errors.Join(err, os.Rename(s.nodeDir(0), s.nodeDir(0)+".replaced")); err != nil {
		t.Fatal(err)
	}

	if err := s.makeWorkspace(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after, err := os.Stat(file); err != nil || !os.SameFile(before, after) {
		t.Errorf("got %v, want the committed file itself, and no copy", err)
	}
	got, errGot := trusted.FirstFingerprint(s.path("service_cert.pem"))
	want, errWant := trusted.FirstFingerprint(lost + "service_cert.pem")
	if errGot != nil || errWant != nil || got != want {
		t.Errorf("got the service %s, want %s, which has signed the ledger", got, want)
	}
	if kept, err := filepath.Glob(s.path("service_cert.*.pem")); err != nil || len(kept) != 1 {
		t.Errorf("got %q and %v, want the other certificate under a new name", kept, err)
	}
}
