//go:build unix

package ledger_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

// TestOtherUsersCannotReadLedgerFiles writes under the umask that takes nothing away: others may list the
// directory and read no file.
func TestOtherUsersCannotReadLedgerFiles(t *testing.T) {
	old := syscall.Umask(0)
	defer syscall.Umask(old)
	where := filepath.Join(t.TempDir(), "node", "ledger")
	l, err := ledger.Open(ledger.Config{Dir: where})
	testkit.NoError(t, err)
	testkit.NoError(t, l.Append(1, series(2, 1, plain, ending, plain)))
	testkit.NoError(t, l.Commit(2))
	testkit.NoError(t, l.Close())
	for name, want := range map[string]fs.FileMode{"": 0o755, "..": 0o755, "ledger_1-2.committed": 0o600, "ledger_3": 0o600} {
		info, err := os.Stat(filepath.Join(where, name))
		if err != nil || info.Mode().Perm() != want {
			t.Errorf("%q: %v, %v, want %o", name, info, err, want)
		}
	}
	// As release 0.1.0 left them. What is complete stays open to those who read it.
	testkit.NoError(t, os.Chmod(filepath.Join(where, "ledger_1-2.committed"), 0o644)) //nolint:gosec // the mode of that release
	testkit.NoError(t, os.Chmod(filepath.Join(where, "ledger_3"), 0o644))             //nolint:gosec // the mode of that release
	l, err = ledger.Open(ledger.Config{Dir: where})
	testkit.NoError(t, err)
	testkit.NoError(t, l.Close())
	for name, want := range map[string]fs.FileMode{"ledger_1-2.committed": 0o644, "ledger_3": 0o600} {
		info, err := os.Stat(filepath.Join(where, name))
		if err != nil || info.Mode().Perm() != want {
			t.Errorf("%q of an earlier release: %v, %v, want %o", name, info, err, want)
		}
	}
}
