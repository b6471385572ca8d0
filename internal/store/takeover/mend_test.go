package takeover

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
)

// recorded is a ledger of CCF with several recoveries.
const recorded = "../ledger/testdata/ledger"

// copyWithout returns a copy of the recorded ledger without the files that match some patterns.
func copyWithout(t *testing.T, patterns ...string) string {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(recorded)))
	for _, pattern := range patterns {
		for _, path := range testkit.Must(filepath.Glob(filepath.Join(dir, pattern))) {
			testkit.NoError(t, os.Remove(path))
		}
	}
	return dir
}

func contentOf(dir, name string) []byte {
	content, _ := os.ReadFile(filepath.Clean(filepath.Join(dir, name))) // a missing file differs from all others
	return content
}

// changeEntry changes the tag of a file's last entry, or else of its first.
func changeEntry(t *testing.T, dir, name string, last bool) {
	t.Helper()
	content := contentOf(dir, name)
	at := int64(ledger.ChunkHeaderSize)
	n, _ := ledger.ParseName(name)
	entries := ledger.Excerpt{Count: 1}.Read(bytes.NewReader(content), int64(len(content)), n.Start)
	for e, err := range entries {
		testkit.NoError(t, err)
		if last {
			at = e.Offset
		}
	}
	content[at+ledger.TagAt] ^= 1
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
}

func wantRecorded(t *testing.T, dir string) {
	t.Helper()
	for _, e := range testkit.Must(os.ReadDir(recorded)) {
		if !bytes.Equal(contentOf(dir, e.Name()), contentOf(recorded, e.Name())) {
			t.Errorf("%s is missing or differs", e.Name())
		}
	}
}

func TestALedgerGetsEachIntactFileOfOtherDisks(t *testing.T) {
	const damaged, unnamed, skipped = "ledger_62-93.committed", "ledger_146-155.committed", "ledger_1-11.committed"
	own := copyWithout(t, "ledger_[13]*-*", "ledger_60*")
	changeEntry(t, own, damaged, false)
	first, second := copyWithout(t, "ledger_12*", unnamed, skipped), copyWithout(t, "ledger_13*", skipped)
	changeEntry(t, first, "ledger_31-59.committed", false)
	changeEntry(t, first, "ledger_60-61.committed", true) // as in a history that a recovery has dropped
	testkit.NoError(t, os.Rename(filepath.Join(second, unnamed), filepath.Join(second, "ledger_146")))
	testkit.NoError(t, os.CopyFS(filepath.Join(second, "before_12"), os.DirFS(copyWithout(t, "ledger_??*-*", "ledger_156"))))
	testkit.NoError(t, os.WriteFile(filepath.Join(second, "before_12", skipped), contentOf(recorded, skipped), 0o600))

	testkit.NoError(t, Mend(t.Context(), own, []string{filepath.Join(first, "not mounted"), first, second}, true))
	wantRecorded(t, own)
}

func TestAGapThatNoDiskFillsHidesNoEarlierOne(t *testing.T) {
	const lost = "ledger_62-93.committed"
	own, other := copyWithout(t, lost, "ledger_21*"), copyWithout(t)
	changeEntry(t, other, lost, true)
	found := testkit.Must(Substitutes(own, []string{other}, false))
	if len(found) != 1 || found[0].As.String() != "ledger_21-30.committed" {
		t.Errorf("got %v, want only the earlier file", found)
	}
}
