package snapshot

import (
	"bytes"
	"os"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
)

// A recovery drops a snapshot of an earlier identity if WholeLedger is set.
func TestPrunedFilesAreNoWholeLedger(t *testing.T) {
	const whole = "../check/testdata/ledger"
	name, _ := ledger.ParseSnapshotName("snapshot_30_31.committed")
	file := testkit.Must(os.ReadFile("../ledger/testdata/snapshots/" + name.String()))
	cert := testkit.Must(os.ReadFile("../../node/testdata/ccf-service/service-3_cert.pem"))
	for _, upTo := range []synod.SeqNo{0, 5, 30, 40} {
		dir := t.TempDir()
		testkit.NoError(t, os.CopyFS(dir, os.DirFS(whole)))
		testkit.NoError(t, ledgertest.Prune(dir, upTo))
		// A node reads its main directory, even if a read-only one has the whole files.
		for _, dirs := range [][]string{{dir}, {dir, whole, "missing"}} {
			o, err := FindOrigin(bytes.NewReader(file), int64(len(file)), name, string(cert), dirs)
			needed := testkit.Must(NeededIn(dirs...))
			if err != nil || o.Evidence == nil || o.WholeLedger != (upTo == 0) || needed != upTo {
				t.Errorf("pruned to %d in %d directories: whole %t, needs %d, %v", upTo, len(dirs), o.WholeLedger, needed, err)
			}
		}
	}
}
