package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestLogsExportedAppearsOnlyWithAnExporter(t *testing.T) {
	for _, tt := range []struct {
		exports     bool
		why, status string
	}{{false, "", ""}, {true, "", "True"}, {true, "the receiver responded 401 Unauthorized", "False"}} {
		o := provisiontest.Scene("0 vtP")
		o.ExportsLogs, o.LogsError = tt.exports, tt.why
		all := plan.Conditions(nil, model.Desired{NodeCount: 1}, o, nil, "")
		i := slices.IndexFunc(all, func(c model.Condition) bool { return c.Type == model.ConditionLogsExported })
		if i < 0 {
			if tt.status != "" {
				t.Errorf("%+v: there is none", tt)
			}
			continue
		}
		if c := all[i]; c.Status != tt.status || !strings.HasSuffix(c.Message, tt.why) || c.Since.IsZero() {
			t.Errorf("%+v: got %+v, want the case's status and cause, and a time", tt, c)
		}
	}
}

// TestNodeThatThePolicyRefusesIsReported: a node that members no longer allow needs somebody, also if it runs well.
func TestNodeThatThePolicyRefusesIsReported(t *testing.T) {
	o := provisiontest.Scene("0 vtP", "1 vt", "2 vt")
	find := func() model.Condition {
		all := plan.Conditions(nil, model.Desired{NodeCount: 3}, o, nil, "")
		return all[slices.IndexFunc(all, func(c model.Condition) bool { return c.Type == model.ConditionNodesAllowed })]
	}
	if c := find(); c.Status != "True" {
		t.Errorf("got %+v, want True", c)
	}
	o.Nodes[1].Refused, o.Nodes[2].Refused = true, true
	if c := find(); c.Status != "False" || !strings.Contains(c.Message, "of node 1, node 2:") {
		t.Errorf("got %+v, want False for nodes 1 and 2", c)
	}
	o.Nodes[1].Alive, o.Nodes[2].Status = false, "Retired"
	if c := find(); c.Status != "True" {
		t.Errorf("nodes that leave: %+v", c)
	}
}

// TestFullDisksDegradeAndThenStopWrites: a network with one full disk is degraded. With two of three, it rejects writes.
func TestFullDisksDegradeAndThenStopWrites(t *testing.T) {
	o := provisiontest.Scene("0 vt", "1 vt", "2 vtP")
	o.EndpointServes = true
	for _, tt := range []struct{ available, degraded string }{
		{"True ", "False AllWell "}, {"True ", "True DiskFull the disk is full: node 0"}, {"False DiskFull", "True DiskFull the disk is full: node 0, node 1"},
	} {
		all := plan.Conditions(nil, model.Desired{NodeCount: 3}, o, nil, "")
		if c := all[0]; !strings.HasPrefix(c.Status+" "+c.Reason, tt.available) {
			t.Errorf("%+v, want %s", c, tt.available)
		}
		if c := all[1]; c.Status+" "+c.Reason+" "+c.Message != tt.degraded {
			t.Errorf("%+v, want %s", c, tt.degraded)
		}
		o.Nodes[slices.IndexFunc(o.Nodes, func(n plan.NodeView) bool { return !n.DiskFull })].DiskFull = true
	}
}

// TestOneFullDiskStopsWritesAfterANodeIsLost: with one node of three lost, a single full disk stops all writes.
func TestOneFullDiskStopsWritesAfterANodeIsLost(t *testing.T) {
	for _, tt := range []struct {
		nodes     []string
		full      int
		available string
	}{
		{[]string{"0 vtP", "1 vt", "2 vtd"}, 1, "False DiskFull"},
		{[]string{"0 vtP", "1 vt", "2 vt"}, 0, "False DiskFull"}, // the primary refuses all writes
		{[]string{"0 vtP", "1 vt", "2 vtd"}, 2, "True Serving"},  // the lost node's own disk
		{[]string{"0 vtP", "1 vtd", "2 vtd"}, 0, "False QuorumLost"},
		{[]string{"0 vtP", "1 vt", "2 vt", "3 t"}, 3, "True Serving"}, // it does not vote
	} {
		o := provisiontest.Scene(tt.nodes...)
		o.EndpointServes, o.Nodes[tt.full].DiskFull = true, true
		if tt.available == "False QuorumLost" {
			o.Service.Primary = ""
		}
		all := plan.Conditions(nil, model.Desired{NodeCount: 3}, o, nil, "")
		if c := all[0]; c.Status+" "+c.Reason != tt.available {
			t.Errorf("%v, disk %d full: %+v, want %s", tt.nodes, tt.full, c, tt.available)
		}
		if c := all[1]; !strings.HasSuffix(c.Message, fmt.Sprintf("the disk is full: node %d", tt.full)) {
			t.Errorf("%v, disk %d full: %+v", tt.nodes, tt.full, c)
		}
	}
}

func TestOneVirtualMachineMakesANetworkNotConfidential(t *testing.T) {
	for platforms, want := range map[[2]string]string{
		{"", ""}: "", {"SevSnp", "SevSnp"}: "True SevSnp", {"SevSnp", "Virtual"}: "False Virtual", {"Virtual", "SevSnp"}: "False Virtual",
	} {
		o, got := provisiontest.Scene("0 vtP", "1 vt"), ""
		o.Nodes[0].Platform, o.Nodes[1].Platform = platforms[0], platforms[1]
		for _, c := range plan.Conditions(nil, model.Desired{NodeCount: 3}, o, nil, "") {
			if c.Type == model.ConditionConfidential {
				got = c.Status + " " + c.Reason
			}
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", platforms, got, want)
		}
	}
}
