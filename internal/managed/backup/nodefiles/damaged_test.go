package nodefiles

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

func TestDamageIsNotTakenForTheEndOfALedger(t *testing.T) {
	wipe := func(b []byte) []byte { clear(b[8:40]); return b } // the head of the first entry
	for name, c := range map[string]struct {
		file   string // "" for a ledger of one open file
		change func([]byte) []byte
		want   bool
	}{
		"whole":                    {"ledger_156", slices.Clone[[]byte], false},
		"last entry cut off":       {"", func(b []byte) []byte { return b[:len(b)-5] }, false},
		"zeros after the end":      {"", func(b []byte) []byte { return append(b, make([]byte, 4096)...) }, false},
		"new file without a head":  {"ledger_156", func([]byte) []byte { return nil }, false},
		"hole in the open file":    {"", wipe, true},
		"size beyond the file":     {"", func(b []byte) []byte { b[13] = 1; return b }, true},
		"head of the open file":    {"", func(b []byte) []byte { b[7] = 1; return b }, true},
		"hole in a committed file": {"ledger_21-30.committed", wipe, true},
		"empty committed file":     {"ledger_146-155.committed", func([]byte) []byte { return nil }, true},
	} {
		dir, file := open(t, 2, 3, 9), "ledger_1"
		var err error
		if c.file != "" {
			dir, file = t.TempDir(), c.file
			err = os.CopyFS(dir, os.DirFS("../../../store/ledger/testdata/ledger"))
		}
		path := filepath.Clean(filepath.Join(dir, file))
		text, readErr := os.ReadFile(path)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, c.change(text), 0o600); err != nil { //nolint:gosec // the test's directory
			t.Fatal(err)
		}
		if got := Damaged(t.Context(), dir); got != c.want {
			t.Errorf("%s: got damaged: %t, want %t", name, got, c.want)
		}
	}
}

func TestLedgersStayIfDamageMayHideCommits(t *testing.T) {
	tips := []synod.TxID{{View: 2, SeqNo: 50}, {View: 2, SeqNo: 50}, {View: 2, SeqNo: 40}, {}}
	for _, c := range []struct {
		damaged, keep []bool
		best          int
	}{
		{[]bool{false, false, false, false}, []bool{false, false, false, false}, 0},
		{[]bool{true, false, false, true}, []bool{true, false, false, true}, 1},
		{[]bool{true, true, false, false}, []bool{true, true, true, false}, 1},
	} {
		var all []Reach
		for i, tip := range tips {
			all = append(all, Reach{Tip: tip, Damaged: c.damaged[i]})
		}
		if best, keep := FurthestTip(all); best != c.best || !slices.Equal(keep, c.keep) {
			t.Errorf("damaged %v: got %d and %v, want %d and %v", c.damaged, best, keep, c.best, c.keep)
		}
	}
}

func TestAGapCountsOnlyIfNoLedgerIsWhole(t *testing.T) {
	earlier, later := synod.TxID{View: 2, SeqNo: 40}, synod.TxID{View: 2, SeqNo: 50}
	for name, c := range map[string]struct {
		other Reach
		best  int
		kept  bool
	}{
		"a whole ledger that is as long": {Reach{Tip: later, First: 1}, 1, false},
		"a whole ledger that is shorter": {Reach{Tip: earlier, First: 1}, 0, false},
		"one that ends in the gap":       {Reach{Tip: synod.TxID{View: 2, SeqNo: 15}, First: 1}, 0, true},
		"one that begins in the gap":     {Reach{Tip: earlier, First: 11}, 0, true},
	} {
		best, keep := FurthestTip([]Reach{{Tip: later, First: 21, Gap: true}, c.other})
		if best != c.best || keep[0] != c.kept || keep[1] {
			t.Errorf("%s: got %d and %v, want %d and [%t false]", name, best, keep, c.best, c.kept)
		}
	}
}

// TestRecoveryAvoidsAChangedFile: both ledgers end with the same signature, and all files are in the format.
func TestRecoveryAvoidsAChangedFile(t *testing.T) {
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(ccfLedger)))
	path := filepath.Join(dir, "ledger_31-59.committed")
	content := testkit.Must(os.ReadFile(filepath.Clean(path)))
	const fileHeader = 8
	content[fileHeader+ledger.TagAt] ^= 1
	testkit.NoError(t, os.WriteFile(path, content, 0o600)) //nolint:gosec // the test's directory
	if best, keep, _ := Furthest(t.Context(), []string{dir, ccfLedger}); best != 1 || !keep[0] || keep[1] {
		t.Errorf("got ledger %d, and %v to keep; want the sound one, and to keep the other", best, keep)
	}
}

// A file can be far larger than the part of a ledger that is searched.
func TestOnlyAFileBeforeTheSnapshotIsSearchedInPart(t *testing.T) {
	const file = "ledger_31-59.committed"
	for name, c := range map[string]struct {
		snapshot string
		atEnd    bool
		want     bool
	}{
		"its beginning, which a recovery skips":   {"snapshot_59_60.committed", false, false},
		"its end":                                 {"snapshot_59_60.committed", true, true},
		"its beginning, which a recovery replays": {"snapshot_30_31.committed", false, true},
	} {
		home := t.TempDir()
		content := testkit.Must(os.ReadFile(filepath.Join(ccfLedger, file)))
		x := ledger.Excerpt{Before: 32, Count: 1}
		if c.atEnd {
			x.Before = 59
		}
		for e, err := range x.Read(bytes.NewReader(content), int64(len(content)), 31) {
			testkit.NoError(t, err)
			content[e.Offset+ledger.TagAt] ^= 1
		}
		for path, text := range map[string][]byte{"ledger/" + file: content, "snapshots/" + c.snapshot: nil} {
			testkit.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(home, path)), 0o700))
			testkit.NoError(t, os.WriteFile(filepath.Join(home, path), text, 0o600)) //nolint:gosec // the test's directory
		}
		got := damagedWithin(t.Context(), filepath.Join(home, "ledger"), int64(len(content)/4))
		if got != c.want {
			t.Errorf("damage at %s: got %t, want %t", name, got, c.want)
		}
	}
}
