package takeover_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/store/takeover"
)

// recovered is a ledger of CCF with one recovery. Its snapshots at 8 and at 19 are from before and after that.
const recovered = "../../node/testdata/ccf-releases/7/"

func prunedCopy(t *testing.T, from string, upTo synod.SeqNo) string {
	t.Helper()
	dir := t.TempDir()
	testkit.NoError(t, os.CopyFS(dir, os.DirFS(from)))
	testkit.NoError(t, ledgertest.Prune(dir, upTo))
	return dir
}

func TestPrunedLedgerGetsTheSnapshotThatItNeeds(t *testing.T) {
	const name = "snapshot_8_9.committed"
	sound := testkit.Must(os.ReadFile(recovered + "snapshots/" + name))
	cert := string(testkit.Must(os.ReadFile(recovered + "service_cert.pem")))
	damaged := bytes.Clone(sound)
	damaged[len(damaged)/2] ^= 1
	for what, x := range map[string]struct {
		upTo             synod.SeqNo
		own, other, want []byte
	}{
		"a whole ledger needs none":     {0, nil, sound, nil},
		"of the earlier identity":       {8, nil, sound, sound},
		"in the place of a damaged one": {8, damaged, sound, sound},
		"its own stays":                 {8, sound, damaged, sound},
		"not a damaged one":             {8, nil, damaged, nil},
		"not one that is too old":       {9, nil, sound, nil},
	} {
		own, other := t.TempDir(), t.TempDir()
		if x.own != nil {
			testkit.NoError(t, os.WriteFile(filepath.Join(own, name), x.own, 0o600))
		}
		testkit.NoError(t, os.WriteFile(filepath.Join(other, name), x.other, 0o600))
		testkit.NoError(t, takeover.NewerSnapshot(t.Context(), own, prunedCopy(t, recovered+"ledger", x.upTo), cert, []string{other}))
		if got, _ := os.ReadFile(filepath.Join(own, name)); !bytes.Equal(got, x.want) {
			t.Errorf("%s: got %d bytes, want %d other ones", what, len(got), len(x.want))
		}
	}
}

func TestPrunedLedgerIsSoundButCoversNoWholeOne(t *testing.T) {
	dir := prunedCopy(t, ccfLedger, 1000)
	whole, pruned := takeover.ReadRemains(ccfLedger), takeover.ReadRemains(dir)
	if pruned.Last != whole.Last || pruned.Damaged || !pruned.MayHaveHistory() || pruned.Covers(whole) || !whole.Covers(pruned) {
		t.Errorf("it ends at %s; damaged %t, covers %t", pruned.Last, pruned.Damaged, pruned.Covers(whole))
	}
	chunks, _, err := ledger.List(dir)
	testkit.NoError(t, err)
	for _, c := range ledger.OnlyCommitted(chunks) {
		file := testkit.Must(os.ReadFile(c.File))
		r := bytes.NewReader(file)
		if takeover.IsDamaged(r, c.SizeBytes, c.Name()) || takeover.IsEndDamaged(r, c.SizeBytes, c.Name(), c.SizeBytes/2) {
			t.Errorf("%s counts as damaged", c.Name())
		}
		file[len(file)-1] ^= 1
		if !takeover.IsDamaged(r, c.SizeBytes, c.Name()) || !takeover.IsEndDamaged(r, c.SizeBytes, c.Name(), c.SizeBytes/2) {
			t.Errorf("%s counts as sound with a wrong table", c.Name())
		}
	}
}
