package plan_test

import (
	"strings"
	"testing"

	"synod/internal/managed/provision/plan"
)

func TestNoNodeStartsWithAReleaseThatIsTooOldForTheLedger(t *testing.T) {
	t.Parallel()
	for nodes, want := range map[string]string{
		"0 Pvt,1 vtz,2 vt":  "Fail",
		"0 Pvt,1 vtzd,2 vt": "StartNode Join b first Missing",
	} {
		d, o := withReaders(0, strings.Split(nodes, ",")...)
		upgrade("f", "n")(&o)
		o.TargetTooOld = "too old"
		if got := strings.Join(words(plan.Next(d, o)), ","); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", nodes, got, want)
		}
	}
}
