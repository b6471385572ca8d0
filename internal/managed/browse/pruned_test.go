package browse

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/tables"
)

func TestIndexOfAPrunedLedgerHasGovernanceAndCanBeDiscarded(t *testing.T) {
	dir, s := t.TempDir(), New(t.TempDir())
	defer s.Close()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS("../../store/ledger/testdata/ledger")))
	testkit.NoError(t, ledgertest.Prune(dir, 100))
	files := testkit.Must(nodefiles.Dirs{Ledgers: []string{dir}}.Ledger(t.Context(), 1))
	noTail := func(context.Context, synod.SeqNo) ([]byte, error) { return make([]byte, 8), nil }
	testkit.NoError(t, s.With(t.Context(), "service", func(x *Index) error {
		_, err := x.Update(t.Context(), files, noTail, time.Now().Add(time.Minute))
		_, last := x.Range()
		if x.Pruned() != 100 || last.SeqNo != 155 || !slices.Contains(testkit.Must(x.Names(t.Context(), 11)), tables.Service) {
			t.Errorf("got an index up to %s, pruned up to %d, want all that is left", last, x.Pruned())
		}
		return err
	}))
	testkit.NoError(t, s.Discard(t.Context(), "service"))
	for i := range s.slots {
		if len(s.slots[i].index.runs) > 0 || len(s.Services()) > 0 {
			t.Error("the index is still there")
		}
	}
}
