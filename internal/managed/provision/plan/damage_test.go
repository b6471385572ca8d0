package plan_test

import (
	"slices"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// TestDamageNeverCostsTheLastSoundCopy: damage replaces no node, and keeps the disks that can repair it.
func TestDamageNeverCostsTheLastSoundCopy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ nodes, want []string }{
		"the only node":                  {[]string{"0 Pvtxk"}, nil},
		"scaling down":                   {[]string{"0 Pvtxk", "1 vtk"}, []string{"RetireNode 0 TooMany"}},
		"only the damaged node is left":  {[]string{"0 rRk", "1 Pvtxk"}, []string{"Wait 0 History"}},
		"both are damaged":               {[]string{"0 rRxk", "1 Pvtxk"}, []string{"Wait 0 History"}},
		"a sound node is left":           {[]string{"0 rRxk", "1 Pvtk"}, []string{"ForgetNode 0 Retired"}},
		"recovered, but not checked yet": {[]string{"0 dx", "1 d", "2 Pvt"}, []string{"Wait 0 History", "Wait 1 History"}},
		"recovered and checked":          {[]string{"0 dx", "1 d", "2 Pvtk"}, []string{"DiscardNode 0 Ended", "DiscardNode 1 Ended"}},
		"its successor cannot fetch":     {[]string{"0 rRxk", "1 Pvthk"}, []string{"ForgetNode 0 Retired, saved"}},
	} {
		o := provisiontest.Scene(c.nodes...)
		o.Local = true
		steps := plan.Next(model.Desired{NodeCount: 1, RunningState: model.RunningActive, Zones: []string{"a"}, CertificateDays: 90}, o)
		got := words(steps)
		for i, s := range steps {
			if s.Save {
				got[i] += ", saved"
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if whole := plan.WholeLedger(o, steps); whole.Status != "False" || whole.Reason != model.ReasonLedgerDamaged {
			t.Errorf("%s: got %+v, want damage", name, whole)
		}
	}
}
