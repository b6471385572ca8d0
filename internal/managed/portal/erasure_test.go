package portal

import (
	"context"
	"errors"
	"os"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/browse"
	"synod/internal/managed/model"
	"synod/internal/store/ledger/ledgertest"
)

// storeOfOne has one network.
type storeOfOne struct {
	Store
	n *model.Network
}

func (s storeOfOne) Networks(context.Context, model.Filter) ([]model.Network, error) {
	return []model.Network{*s.n}, nil
}

func TestIndexOfTablesGoesWithoutAVisitorWhenNodesHavePruned(t *testing.T) {
	t.Parallel()
	n := &model.Network{ID: model.NetworkID{Name: "bank"}, Status: model.Status{Retention: &model.Retention{PeriodSeconds: 60}}}
	p := &Portal{c: Config{Store: storeOfOne{n: n}, Tables: browse.New(t.TempDir())}}
	testkit.NoError(t, p.c.Tables.With(t.Context(), serviceOf(*n), func(*browse.Index) error { return nil }))
	for pruned, want := range []int{1, 0} {
		n.Status.Retention.Pruned = uint64(pruned) //nolint:gosec // an index
		testkit.NoError(t, p.eraseTables(t.Context()))
		if got := p.c.Tables.Services(); len(got) != want {
			t.Errorf("pruned up to %d: got the indexes %q, want %d", pruned, got, want)
		}
	}
}

func TestPagesOfAPrunedFileSkipNoEntryThatIsLeft(t *testing.T) {
	t.Parallel()
	dir, p, n := t.TempDir(), &Portal{}, model.Network{}
	testkit.NoError(t, os.CopyFS(dir, os.DirFS("../../store/ledger/testdata/ledger")))
	testkit.NoError(t, ledgertest.Prune(dir, 155))
	files := testkit.Must(nodefiles.Dirs{Ledgers: []string{dir}}.Ledger(t.Context(), 1))
	gone := 0
	for _, f := range files {
		c := chunkOf(f)
		left := 0
		for seqno := c.First; seqno <= c.Last; seqno++ {
			_, _, _, err := p.findEntry(t.Context(), n, files, seqno)
			if errors.Is(err, errPrunedEntry) {
				gone++
				continue
			}
			testkit.NoError(t, err)
			left++
		}
		if rows := testkit.Must(p.lastRows(t.Context(), n, f, 0, left)); len(rows) != left {
			t.Errorf("%s: got %d rows, want %d", f.Name, len(rows), left)
		}
	}
	if gone == 0 {
		t.Error("no entry is pruned")
	}
}
