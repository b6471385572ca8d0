//go:build e2e

package managed

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
)

// flipLedgerByte changes a byte of the first entry on a node of net1, or changes it back.
func (w *world) flipLedgerByte(n model.NodeStatus) {
	w.t.Helper()
	var files []string
	w.eventually(time.Minute, "the first ledger file", func() bool {
		files, _ = filepath.Glob(filepath.Join(w.driver.Files("net1", []int{n.Ordinal}).Ledgers[0], "ledger_1-*.committed"))
		return len(files) == 1
	}, func() any { return files })
	f, err := os.OpenFile(files[0], os.O_RDWR, 0)
	testkit.NoError(w.t, err)
	const at = 1000
	b := make([]byte, 1)
	_, err = f.ReadAt(b, at)
	testkit.NoError(w.t, err)
	b[0] ^= 1
	_, err = f.WriteAt(b, at)
	testkit.NoError(w.t, err)
	testkit.NoError(w.t, f.Close())
}

// TestDamageOutlastsRestartsUntilTheNodeIsReplaced: the server remembers the damage, leaves the node alone, and
// replaces it when asked to.
func TestDamageOutlastsRestartsUntilTheNodeIsReplaced(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(3, newMember(t, false))), time.Minute)
	ledgerIs := func(reason, severity string) {
		t.Helper()
		w.eventually(time.Minute, "LedgerWhole "+reason, func() bool {
			c := w.network("net1").Condition(model.ConditionLedgerWhole)
			return c.Reason == reason && c.Severity == severity
		}, func() any { return w.network("net1").Status })
	}
	ledgerIs("Whole", model.SeverityOk)
	damaged := backups(w.whole("net1", 3, time.Minute))[0]
	w.flipLedgerByte(damaged)
	ledgerIs(model.ReasonLedgerDamaged, model.SeverityError)
	w.stop()
	w.start()
	ledgerIs(model.ReasonLedgerDamaged, model.SeverityError)
	for _, n := range w.whole("net1", 3, time.Minute) {
		if n.LedgerDamaged != (n.NodeID == damaged.NodeID) {
			t.Errorf("node %d: got ledgerDamaged %t, want it only for node %d", n.Ordinal, n.LedgerDamaged, damaged.Ordinal)
		}
	}
	w.succeed(w.operate("net1", model.KindReplace, model.ReplaceInput{Ordinal: damaged.Ordinal}), time.Minute)
	ledgerIs("Whole", model.SeverityOk)
}
