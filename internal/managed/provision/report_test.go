package provision

import (
	"testing"

	"synod/internal/managed/model"
)

func TestConditionNamesEarlierDisksWhileTheNetworkLacksTheirData(t *testing.T) {
	w := newIdle(t, nil).alone(wanted(), &model.Operation{Kind: model.KindCreate})
	drv := &fakeDriver{}
	w.m.o.Driver = drv
	for _, c := range []struct {
		name, restoredBy string
		disks            bool
		want             string
	}{
		{"beside disks", "", true, "True StartedEmpty bank-0 Warning"},
		{"after they were deleted", "", false, "   Ok"},
		{"restored", "an operation", true, "   Ok"},
	} {
		drv.earlier, w.net.Status.RestoredBy = c.disks, c.restoredBy
		if err := w.observe(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.reportStatus(t.Context(), nil)
		kept := w.net.Condition(model.ConditionDisksKept)
		kept.Rate(model.StateSucceeded)
		if got := kept.Status + " " + kept.Reason + " " + kept.Message + " " + kept.Severity; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
