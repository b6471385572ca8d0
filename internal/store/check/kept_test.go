package check

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/tables"
)

// TestBeforeVerifiesPrunedFilesAndMissesNoOmission prunes a ledger of CCF, and leaves out each remaining entry in turn.
func TestBeforeVerifiesPrunedFilesAndMissesNoOmission(t *testing.T) {
	const horizon = 100 // within a file
	names, roots := committedChunks(t)
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(vectors)))
	testkit.NoError(t, ledgertest.Prune(dir, horizon))
	state := testkit.Must(ledgertest.StateAt(vectors, horizon)).Begin()
	defer state.Release()
	dropped, onlyByCount := 0, 0
	for _, name := range names {
		name = name.PrunedTo(horizon)
		verify := func(file []byte) error {
			before, err := Before(bytes.NewReader(file), int64(len(file)), name, roots[name.End], testkit.Must(KeptIn(state, name)))
			if err == nil && before != roots[name.Start-1] {
				t.Errorf("%s: wrong root before it", name)
			}
			return err
		}
		file := testkit.Must(os.ReadFile(filepath.Join(dir, name.String())))
		testkit.NoError(t, verify(file))
		if name.Pruned == 0 {
			continue
		}
		if _, err := Before(bytes.NewReader(file), int64(len(file)), name, roots[name.End], Kept{}); !errors.Is(err, ErrNoCount) {
			t.Errorf("%s without a count: %v", name, err)
		}
		whole := testkit.Must(ledgertest.Remaining(testkit.Must(os.ReadFile(filepath.Join(vectors, name.Whole().String()))), name.Whole()))
		isDropped := func(e *ledger.Entry) bool { return e.TxID.SeqNo <= horizon && !e.Kept() }
		filler := slices.IndexFunc(whole, isDropped)
		for _, e := range whole {
			if isDropped(e) {
				dropped++
				continue
			}
			err := verify(testkit.Must(ledgertest.Omit(file, name, e.TxID.SeqNo)))
			if err == nil {
				t.Fatalf("%s passes without entry %s", name, e.TxID)
			}
			if strings.Contains(err.Error(), "is left out") {
				onlyByCount++
			}
			// An application's entry in its place keeps the number of entries.
			padded := slices.DeleteFunc(slices.Clone(whole), func(other *ledger.Entry) bool { return other == e || isDropped(other) && other != whole[filler] })
			if verify(ledgertest.Forge(file, name, padded)) == nil {
				t.Fatalf("%s passes with another entry in the place of %s", name, e.TxID)
			}
		}
	}
	if dropped == 0 || onlyByCount == 0 {
		t.Errorf("%d entries were dropped, and %d omissions needed the count", dropped, onlyByCount)
	}
}

func TestKeptInNeedsTheHorizonAndBothCounts(t *testing.T) {
	name := ledger.Name{Start: 31, End: 59, Pruned: 59, Committed: true}
	for what, x := range map[string]struct {
		horizon, without synod.SeqNo
		says             string
	}{
		"no vote":           {0, 0, "beyond the service's horizon"},
		"a lower horizon":   {58, 0, "beyond the service's horizon"},
		"no row before it":  {100, 30, ErrNoCount.Error()},
		"no row at its end": {100, 59, ErrNoCount.Error()},
	} {
		state := testkit.Must(ledgertest.StateAt(vectors, x.horizon)).Begin()
		state.Delete(tables.KeptCounts, tables.SeqNoKey(x.without))
		if _, err := KeptIn(state, name); err == nil || !strings.Contains(err.Error(), x.says) {
			t.Errorf("%s: %v", what, err)
		}
		state.Release()
	}
}
