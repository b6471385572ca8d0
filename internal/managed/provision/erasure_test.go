package provision

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
)

func TestReleaseBefore060IsTooOldOnceTheHorizonHasMoved(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		target  string
		horizon uint64
		refused bool
	}{{"synod-0.5.0-abc", 9, true}, {"synod-0.5.0-abc", 0, false}, {"synod-0.6.1-abc", 9, false}} {
		o := &plan.Observed{Target: tt.target, Retention: &model.Retention{PeriodSeconds: 60, Horizon: tt.horizon}}
		(&worker{}).recordRetention(o)
		if strings.Contains(o.TargetTooOld, "retention") != tt.refused {
			t.Errorf("%+v: got %q", tt, o.TargetTooOld)
		}
	}
}
