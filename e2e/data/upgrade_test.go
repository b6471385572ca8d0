//go:build e2e

package data

import (
	"testing"

	"synod/internal/lab/bench"
	"synod/internal/lab/testkit"
)

// The section itself fails if the new index or a sum differs from the writes that were committed.
func TestUpgradeOutlastsTheLossOfThePrimary(t *testing.T) {
	suite := bench.Suite{Out: t.Output(), Bin: testkit.Repo("bin"), Scratch: t.TempDir(), Only: []string{"reindex"}, Keys: 5000, KillPrimary: true}
	testkit.NoError(t, suite.Run(t.Context()))
	got := suite.Figures[0].Values
	if got["refused"] != 0 {
		t.Errorf("%v requests were refused although there was a primary", got["refused"])
	}
	if got["refused_without_primary"] == 0 {
		t.Error("no write has noticed the loss of the primary")
	}
}
