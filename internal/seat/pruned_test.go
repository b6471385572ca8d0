package seat

import (
	"os"
	"path/filepath"
	"testing"

	"synod"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
	"synod/internal/store/ledger"
	"synod/internal/store/ledger/ledgertest"
	"synod/internal/verify/ledgercheck"
)

// ccfFiles has a ledger of CCF with a recovery, and snapshots from before it.
const ccfFiles = "../store/ledger/testdata"

// hasPrunedLedger leaves the directory of a node with that ledger up to an entry, and one of its snapshots.
func (h *host) hasPrunedLedger(t *testing.T, last synod.SeqNo, snapshot string) home {
	dir := testkit.Must(h.newHome(testkit.Must(h.readDisk()), func(home) error { return nil }))
	take := func(file, to string) {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir.path(to), filepath.Base(file)), testkit.Must(os.ReadFile(file)), 0o600))
	}
	chunks, _, err := ledger.List(filepath.Join(ccfFiles, LedgerDir))
	testkit.NoError(t, err)
	for _, c := range ledger.OnlyCommitted(chunks) {
		if c.Last <= last {
			take(c.File, LedgerDir)
		}
	}
	take(filepath.Join(ccfFiles, SnapshotsDir, snapshot), SnapshotsDir)
	testkit.NoError(t, ledgertest.Prune(dir.path(LedgerDir), 25))
	return dir
}

// The host has joined the recovery of another host, which began from an older snapshot than this host had. On hardware,
// a second recovery accepts only that one.
func TestASecondOfferOfAPrunedLedgerHasTheSnapshotOfTheFirstRecovery(t *testing.T) {
	const recoveredFrom, newer = "snapshot_30_31.committed", "snapshot_61_62.committed"
	services := testkit.Must(ledgercheck.Inspect(t.Context(), ledgercheck.Options{}, filepath.Join(ccfFiles, LedgerDir))).Services
	recovered := services[len(services)-1]
	h := hostOf(t, fakeledger.NewIdentity(nil))
	h.hasPrunedLedger(t, recovered.Since.SeqNo-1, newer)
	joined := h.hasPrunedLedger(t, 155, recoveredFrom)
	testkit.NoError(t, os.WriteFile(joined.path(ServiceCertificateFile), []byte(recovered.Certificate), 0o600))
	_, h.state.Service = joined.certificate(ServiceCertificateFile)

	testkit.Must(h.recover(t.Context()))
	wantNames(t, h.node.home.path(SnapshotsDir), recoveredFrom)
}
