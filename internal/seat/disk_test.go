package seat

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"synod"
	"synod/internal/lab/fakeledger"
	"synod/internal/lab/testkit"
)

func TestTheNewestLedgerIsOfTheTrustedService(t *testing.T) {
	ledgerAt := func(view synod.View, seqno synod.SeqNo, current bool) *stopped {
		return &stopped{last: synod.TxID{View: view, SeqNo: seqno}, current: current}
	}
	for name, c := range map[string]struct{ newer, older *stopped }{
		"more entries":                 {ledgerAt(2, 9, true), ledgerAt(2, 8, true)},
		"a later view, though shorter": {ledgerAt(3, 5, true), ledgerAt(2, 8, true)},
		"restored from a backup":       {ledgerAt(4, 5, true), ledgerAt(9, 80, false)},
	} {
		if !c.newer.isNewerThan(c.older) || c.older.isNewerThan(c.newer) || c.newer.isNewerThan(c.newer) {
			t.Errorf("%s: wrong order", name)
		}
	}
}

func TestTheOnlyCopyOfOldFilesStays(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	h := hostOf(t, service)
	whole := h.hasJoined(t, service, 2, "1-4 5-8")
	h.hasJoined(t, service, 2, "9-12") // from a snapshot
	h.hasJoined(t, service, 2, "9-12 13-14")
	h.hasJoined(t, service, 2, "9-12 13-14 15-16")
	homes := testkit.Must(h.homes())
	if homes[0] != whole || len(homes) != 3 {
		t.Errorf("got %v, want the first directory, and the last two", homes)
	}
	h.hasJoined(t, service, 2, "1-4 5-8 9-12 13-14 15-18")
	h.hasJoined(t, service, 2, "")
	homes = testkit.Must(h.homes())
	if len(homes) != 2 {
		t.Errorf("got %v, want only the last two directories", homes)
	}
}

// Members have opened a host's offer, and have not signed it, because the service has come back. The host's next node
// confirms commits. Keepers would count an offer without them as proof that none is missing.
func TestAnAbandonedRecoveryHidesNoCommits(t *testing.T) {
	service := fakeledger.NewIdentity(nil)
	h := hostOf(t, service)
	h.hasJoined(t, service, 2, "1-4 5-8")
	testkit.Must(h.recover(t.Context()))
	opened := h.node.home
	opened.hasSigned(t, fakeledger.NewIdentity(service), 4, "9-10")
	wantBest := func(want home) {
		t.Helper()
		best := testkit.Must(h.readDisk()).best
		if best.home != want {
			t.Errorf("got the ledger of node %d, which ends at %s, want that of node %d", best.number, best.last, want.number)
		}
	}
	wantBest(opened)
	wantBest(h.hasJoined(t, service, 2, "1-4 5-8 9-20"))
}

func TestAnOfferHasTheFilesOfEarlierNodes(t *testing.T) {
	h := hostOf(t, fakeledger.NewIdentity(nil))
	d := &disk{}
	for number, lacks := range []string{"ledger_156", "ledger_31-59.committed"} {
		dir := home{number, filepath.Join(h.Dir, nodesDir, strconv.Itoa(number))}
		testkit.NoError(t, os.CopyFS(dir.path(LedgerDir), os.DirFS("../store/ledger/testdata/ledger")))
		testkit.NoError(t, os.Remove(filepath.Join(dir.path(LedgerDir), lacks)))
		d.homes, d.best = append(d.homes, dir), &stopped{home: dir}
	}
	offer := home{dir: t.TempDir()}
	testkit.NoError(t, d.takeLedger(t.Context(), offer))
	const want = 14
	offered, toJoin := testkit.Must(os.ReadDir(offer.path(LedgerDir))), testkit.Must(d.ledgerFiles())
	if len(offered) != want || len(toJoin) != want {
		t.Errorf("got %d files for an offer, and %d for a join, want %d", len(offered), len(toJoin), want)
	}
}
