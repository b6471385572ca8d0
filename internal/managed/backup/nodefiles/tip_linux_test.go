package nodefiles

import (
	"testing"
	"testing/synctest"

	"synod"
	"synod/internal/lab/testkit"
)

// Otherwise a recovery could choose a shorter ledger, and drop commits.
func TestShortageChangesNoVerdictOnALedger(t *testing.T) {
	const dir = "../../../store/check/testdata/ledger"
	want := Tip(t.Context(), dir)
	synctest.Test(t, func(t *testing.T) {
		allow := testkit.ForbidNewFiles(t)
		tip, damaged := make(chan synod.TxID), make(chan bool)
		go func() { tip <- Tip(t.Context(), dir) }()
		go func() { damaged <- Damaged(t.Context(), dir) }()
		synctest.Wait()
		allow()
		if got, bad := <-tip, <-damaged; got != want || got.SeqNo == 0 || bad {
			t.Errorf("got the tip %s and damage %t, want %s and none", got, bad, want)
		}
	})
}
