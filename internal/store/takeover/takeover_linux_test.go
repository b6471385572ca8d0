package takeover

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/hostfile"
	"synod/internal/store/wholefile"
)

func TestChunksTakesOnlyLedgerFiles(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	testkit.NoError(t, os.Mkdir(filepath.Join(from, "bin"), 0o700))
	for _, name := range []string{"ledger_1-2.committed", "ledger_3", "synod-node", "bin/ledger_9"} {
		testkit.NoError(t, os.WriteFile(filepath.Join(from, name), []byte(name), 0o700)) //nolint:gosec // the copy must not be executable
	}
	testkit.NoError(t, os.Symlink("synod-node", filepath.Join(from, "ledger_4")))
	testkit.NoError(t, syscall.Mkfifo(filepath.Join(from, "ledger_5"), 0o600))
	testkit.NoError(t, Chunks(t.Context(), to, from))
	got := testkit.Must(filepath.Glob(filepath.Join(to, "*")))
	if !slices.Equal(got, []string{filepath.Join(to, "ledger_1-2.committed"), filepath.Join(to, "ledger_3")}) {
		t.Fatalf("got %v, want the two ledger files", got)
	}
	if testkit.Must(os.Stat(got[1])).Mode()&0o111 != 0 {
		t.Error("a copy is executable")
	}

	// These were regular files when their directory was listed.
	for _, name := range []string{"ledger_4", "ledger_5"} {
		err := wholefile.Gather(t.Context(), to, []wholefile.Source{{Path: filepath.Join(from, name)}})
		if !errors.Is(err, hostfile.ErrRefused) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}
}

func TestLedgerCopiesWhatAUserHasLinked(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	testkit.NoError(t, os.WriteFile(filepath.Join(from, "archived"), []byte("entries"), 0o600))
	testkit.NoError(t, os.Symlink("archived", filepath.Join(from, "ledger_1-2.committed")))
	testkit.NoError(t, Ledger(t.Context(), to, from))
	got := testkit.Must(hostfile.Open(filepath.Join(to, "ledger_1-2.committed"), os.O_RDONLY))
	testkit.NoError(t, got.Close())
}
