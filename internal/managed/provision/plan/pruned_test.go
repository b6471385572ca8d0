package plan_test

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
)

func TestNoReturnToAReleaseThatCannotReadAPrunedLedger(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		target  string
		horizon uint64
		refused bool
	}{{"synod-0.5.0-abc", 9, true}, {"synod-0.5.0-abc", 0, false}, {"synod-0.6.1-abc", 9, false}} {
		d, o := withReaders(0, "0 Pvt", "1 vtz", "2 vt")
		upgrade("f", "n")(&o)
		o.Target = tt.target
		o.Retention = &model.Retention{PeriodSeconds: 60, Horizon: tt.horizon}
		step := plan.Next(d, o)[0]
		if refused := step.Kind == plan.StepFail && strings.Contains(step.Message, "retention"); refused != tt.refused {
			t.Errorf("%+v: got %+v", tt, step)
		}
	}
}
