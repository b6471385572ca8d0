package plan_test

import (
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/store/tables"
)

func TestNodesAreReplacedOneByOneForANewHost(t *testing.T) {
	t.Parallel()
	const three, start = "0 Pvt,1 vt,2 vt", "StartNode Join b first Missing"
	failed := func(pausing bool) func(*plan.Observed) {
		return func(o *plan.Observed) { o.Host.Failure, o.Host.Pausing = "no room", pausing }
	}
	denied := func(o *plan.Observed) { o.Host.Failure, o.Host.Pausing, o.Host.NeedsVotes = "votes", true, true }
	pending := func(o *plan.Observed) {
		denied(o)
		o.Nodes[3].Status = tables.NodePending
	}
	for name, tc := range map[string]struct {
		readers   int
		nodes     string // those from 5 on have the new host
		change    func(*plan.Observed)
		want, why string
	}{
		"a node is added first":        {0, three, nil, start, "(3 left)"},
		"a follower leaves":            {0, three + ",5 vt", nil, "RetireNode 2 Replaced", "(3 left)"},
		"the primary leaves last":      {0, "0 Pvt,5 vt,6 vt,7 vt", nil, "RetireNode 0 Replaced", "(1 left)"},
		"repairs come first":           {0, "0 Pvt,1 vt,2 vtd,5 vt", nil, "RetireNode 2 Ended", "(2 left)"},
		"then read replicas":           {1, "3 tE,5 Pvt,6 vt,7 vt,8 tE", nil, "RetireNode 3 Replaced", "(1 left)"},
		"the only copy leaves last":    {0, "0 Pvth,1 vth,2 vt,5 vth", nil, "RetireNode 1 Replaced", "node 2 has the only copy"},
		"and only when another has it": {0, "0 vt,5 Pvth,6 vth,7 vth", nil, "Wait 0 History", "node 0 has the only copy"},
		"repairs do not wait for it":   {0, "0 vt,5 Pvth,6 vth,7 vthd,8 vth", nil, "RetireNode 7 Ended", "node 0 has the only copy"},
		"done":                         {0, "5 Pvt,6 vt,7 vt", nil, "", ""},
		"a pause after a failure":      {0, three, failed(true), "", "(no room)"},
		"it keeps the new node":        {0, three + ",5 vt", failed(true), "RetireNode 2 TooMany", "(no room)"},
		"and another attempt":          {0, three, failed(false), start, "(no room)"},
		"no proposal to trust":         {0, three + ",5 t", pending, "Wait AddressOutdated", "(votes)"},
		"no proposal to retire":        {0, three + ",5 vt", denied, "Wait AddressOutdated", "(votes)"},
		"but one for a repair":         {0, "0 Pvt,1 vt,2 vtd,5 t", pending, "TrustNode 5 Joining", "(votes)"},
		"the join policy is against":   {0, three, func(o *plan.Observed) { o.Nodes[0].Refused = true }, "", "join policy"},
		"not in a recovery":            {0, three, func(o *plan.Observed) { o.Service.Status = "Recovering" }, "WaitForMembers RecoveryVote", "Finish the recovery"},
	} {
		d, o := withReaders(tc.readers, strings.Split(tc.nodes, ",")...)
		o.Host.Name, o.Address = "new.example", "https://old.example:1"
		for i, n := range o.Nodes {
			o.Nodes[i].Hosts = []string{"old.example"}
			if n.Ordinal >= 5 {
				o.Nodes[i].Hosts = []string{"old.example", "new.example"}
			}
		}
		if tc.change != nil {
			tc.change(&o)
		}
		steps := plan.Next(d, o)
		if got := strings.Join(words(steps), ","); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
		old := []model.Condition{{Type: model.ConditionAddressOutdated, Message: "old"}}
		c := model.Network{Status: model.Status{Conditions: plan.Conditions(old, d, o, steps, "")}}.Condition(model.ConditionAddressOutdated)
		c.Rate(model.StateSucceeded)
		done := tc.why == ""
		blocked := !done && !strings.HasSuffix(tc.why, "left)")
		if o.ServesHost() != done || (c.Message == "") != done || !strings.Contains(c.Message, tc.why) || c.NeedsAction() != blocked {
			t.Errorf("%s: serves the host: %v, with %+v, want %q", name, o.ServesHost(), c, tc.why)
		}
		if slices.ContainsFunc(o.Nodes, func(n plan.NodeView) bool { return n.Replace }) {
			t.Errorf("%s: the plan has changed its argument", name)
		}
	}
}
