package seat

import (
	"testing"

	"synod"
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
