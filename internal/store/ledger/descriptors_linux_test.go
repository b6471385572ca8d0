package ledger_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

func TestLogOutlastsAShortageOfDescriptors(t *testing.T) {
	l, err := ledger.Open(ledger.Config{Dir: t.TempDir()})
	testkit.NoError(t, err)
	defer l.Close()
	entries := series(2, 1, plain, ending, plain, ending, plain)
	testkit.NoError(t, l.Append(1, entries[:4]))
	allow := testkit.ForbidNewFiles(t)
	testkit.NoError(t, l.Commit(2)) // syncs the directory
	for name, err := range map[string]error{"a new chunk": l.Append(5, entries[4:]), "a cut": l.Append(4, entries[3:])} {
		if !errors.Is(err, syscall.EMFILE) {
			t.Errorf("%s: got %v, want %v", name, err, syscall.EMFILE)
		}
	}
	allow()
	testkit.NoError(t, l.Append(4, entries[3:]))
	if diff := cmp.Diff(entries, all(t, l)); diff != "" {
		t.Error(diff)
	}
}
