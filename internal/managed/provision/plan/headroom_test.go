package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/node/nodewire/headroom"
)

// TestHeadroomBecomesConditions passes the conditions of each step to the next.
func TestHeadroomBecomesConditions(t *testing.T) {
	soon := headroom.Warning{Reason: headroom.ReasonFillsSoon, Message: "3 days", Forecast: true}
	var old []model.Condition
	for i, tt := range []struct {
		report  *headroom.Report
		machine driver.Memory
		want    string
	}{
		{&headroom.Report{}, driver.Memory{Machine: 10, Given: 10, Resident: 9}, ""},
		{&headroom.Report{Memory: soon, Disk: soon}, driver.Memory{}, "MemoryLow FillsSoon Warning, DiskLow FillsSoon Warning"},
		{&headroom.Report{Full: "full"}, driver.Memory{}, "StoreFull AtLimit Error"},
		{nil, driver.Memory{}, "StoreFull AtLimit Error"}, // no node responds
		{&headroom.Report{Paused: "index"}, driver.Memory{}, "Degraded PartsPaused Warning"},
		{&headroom.Report{}, driver.Memory{Machine: 10, Given: 11, Resident: 1}, "MemoryLow Overcommitted Ok"},
		{&headroom.Report{Memory: soon}, driver.Memory{Machine: 10, Given: 11, Resident: 1}, "MemoryLow FillsSoon Warning"},
		{&headroom.Report{}, driver.Memory{Machine: 10, Given: 11, Resident: 9}, "MemoryLow Overcommitted Warning"},
		{&headroom.Report{}, driver.Memory{}, ""},
	} {
		o := provisiontest.Scene("0 vtP")
		o.Headroom, o.MachineMemory = tt.report, tt.machine
		old = plan.Conditions(old, model.Desired{NodeCount: 1}, o, nil, "")
		o.Now = o.Now.Add(time.Minute)
		again := plan.Conditions(old, model.Desired{NodeCount: 1}, o, nil, "")
		if !slices.Equal(again, old) {
			t.Errorf("step %d: got %v a minute later, want %v", i, again, old)
		}
		var got []string
		for _, c := range old {
			if c.Forecast != (c.Message == soon.Message) {
				t.Errorf("step %d: got %+v, want Forecast exactly if it has the days", i, c)
			}
			c.Rate(model.StateSucceeded)
			if c.Type == model.ConditionStoreFull || strings.HasSuffix(c.Type, "Low") || c.Reason == model.ReasonPartsPaused {
				got = append(got, c.Type+" "+c.Reason+" "+c.Severity)
			}
		}
		if strings.Join(got, ", ") != tt.want {
			t.Errorf("step %d: got %q, want %q", i, got, tt.want)
		}
	}
}
