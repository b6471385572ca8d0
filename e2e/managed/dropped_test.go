//go:build e2e

package managed

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/store/ledger"
)

func TestADiskStaysIfTheRecoveryEndsBeforeItsLastSignature(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newMember(t, false)
	w.succeed(put(t, w.store, "net1", model.KindCreate, desired(1, m)), time.Minute)
	n := w.whole("net1", 1, time.Minute)[0]
	w.stop()
	testkit.NoError(t, w.driver.Stop(t.Context(), "net1", n.Ordinal, true))
	valid, invalid := addInvalidSignature(t, w.driver.Files("net1", []int{n.Ordinal}).Ledgers[0])
	w.start()
	w.turns(model.ConditionDisksKept, "True", model.ReasonNotRead)
	got := w.network("net1").Condition(model.ConditionDisksKept).Message
	want := fmt.Sprintf("continues from %s, and node %d has signed transactions up to %s", valid, n.Ordinal, invalid)
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}

	t.Log("an ordinary reboot keeps no further disk")
	n = w.whole("net1", 1, time.Minute)[0]
	w.signal("net1", n, syscall.SIGKILL)
	w.eventually(time.Minute, "the node is removed", func() bool {
		_, err := os.Stat(w.driver.Files("net1", []int{n.Ordinal}).Ledgers[0])
		return err != nil
	}, func() any { return w.network("net1").Status })
	kept := testkit.Must(filepath.Glob(filepath.Join(w.dir, "networks", "net1", "unread", "*")))
	if len(kept) != 1 {
		t.Errorf("got %v, want only the first disk", kept)
	}
}

// addInvalidSignature ends a ledger with a signature that is in the format, but does not verify.
func addInvalidSignature(t *testing.T, dir string) (valid, invalid synod.TxID) {
	t.Helper()
	var signature *ledger.Entry
	testkit.NoError(t, ledger.Walk(dir, ledger.WalkOptions{Uncommitted: true}, func(_ ledger.Place, e *ledger.Entry) error {
		invalid = synod.TxID{View: e.TxID.View, SeqNo: e.TxID.SeqNo + 1}
		if e.IsSignature() {
			signature = e
		}
		return nil
	}))
	public := append(ledger.AppendPublicHeader(nil, invalid.SeqNo, signature.Claims, signature.Evidence), signature.PublicMaps...)
	var header [8]byte
	content := append(header[:], ledger.Build(0, signature.Tag, ledger.IV(invalid), public, nil)...)
	testkit.NoError(t, os.WriteFile(filepath.Join(dir, ledger.Name{Start: invalid.SeqNo}.String()), content, 0o600))
	return signature.TxID, invalid
}
