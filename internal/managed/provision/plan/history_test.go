package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// TestDiskStaysUntilOthersHaveItsEntries removes the disk of a node only if the others have its ledger entries, whatever the
// nodes' release reports about them. Nothing else waits for that.
func TestDiskStaysUntilOthersHaveItsEntries(t *testing.T) {
	t.Parallel()
	const forget, wait, save = "ForgetNode 0 Retired", "Wait 0 History", "ForgetNode 0 Retired, saved"
	const healthy, spare = "StartNode Join a first Missing", "StartNode Join a first History"
	for name, tc := range map[string]struct {
		nodes                []string
		onMachine, elsewhere []string
	}{
		"the others have everything":       {nodes: []string{"0 rR", "1 Pvt", "2 vt", "3 vt"}, onMachine: []string{forget}, elsewhere: []string{forget}},
		"they are fetching":                {nodes: []string{"0 rR", "1 Pvthf", "2 vt", "3 vt"}, onMachine: []string{wait}, elsewhere: []string{wait}},
		"another node is missing too":      {nodes: []string{"0 rRd", "1 Pvthf", "2 vt"}, onMachine: []string{wait, healthy}, elsewhere: []string{wait, healthy}},
		"they cannot fetch":                {nodes: []string{"0 rRd", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{save}, elsewhere: []string{wait, spare}},
		"a spare has not started yet":      {nodes: []string{"0 rRd", "1 Pvth", "2 vth", "3 vth", "4 Swu"}, onMachine: []string{save}, elsewhere: []string{wait}},
		"nobody waits for a spare":         {nodes: []string{"0 rRd", "1 Pvth", "2 vth", "4 Swu"}, onMachine: []string{save, healthy}, elsewhere: []string{wait, healthy}},
		"nobody could use its files":       {nodes: []string{"0 rRdL", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{save}, elsewhere: []string{wait}},
		"a spare has just joined":          {nodes: []string{"0 rRd", "1 Pvth", "2 vth", "3 vth", "4 vtSu"}, onMachine: []string{save, "Wait History"}, elsewhere: []string{wait, "Wait History"}},
		"a spare fetches up to its files":  {nodes: []string{"0 rRd", "1 Pvth", "2 vth", "3 vth", "4 vtShf"}, onMachine: []string{wait, "Wait History"}, elsewhere: []string{wait, "Wait History"}},
		"they fetch from a spare":          {nodes: []string{"0 rRd", "1 Pvthf", "2 vthf", "3 vthf", "4 vtS"}, onMachine: []string{wait, "Wait History"}, elsewhere: []string{wait, "Wait History"}},
		"a spare leaves first":             {nodes: []string{"0 vtS", "1 Pvt", "2 vt", "3 vt"}, onMachine: []string{"RetireNode 0 TooMany"}, elsewhere: []string{"RetireNode 0 TooMany"}},
		"a spare is not needed":            {nodes: []string{"0 wSu", "1 Pvt", "2 vt", "3 vt"}, onMachine: []string{"DiscardNode 0 NotNeeded"}, elsewhere: []string{"DiscardNode 0 NotNeeded"}},
		"its source is gone":               {nodes: []string{"0 wSu", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{"DiscardNode 0 NotNeeded"}, elsewhere: []string{"DiscardNode 0 NotNeeded"}},
		"it had no more than they":         {nodes: []string{"0 rRdh", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{forget}, elsewhere: []string{forget}},
		"a new voter has not responded":    {nodes: []string{"0 rR", "1 Pvtuf", "2 vt", "3 vt"}, onMachine: []string{wait}, elsewhere: []string{wait}},
		"nobody knows what it had":         {nodes: []string{"0 rRdu", "1 Pvthf", "2 vt", "3 vt"}, onMachine: []string{save}, elsewhere: []string{wait}},
		"all are of an earlier release":    {nodes: []string{"0 rRdu", "1 Pvtu", "2 vtu", "3 vtu"}, onMachine: []string{save}, elsewhere: []string{forget}},
		"it is of an earlier release":      {nodes: []string{"0 rRdu", "1 Pvt", "2 vt", "3 vt"}, onMachine: []string{forget}, elsewhere: []string{forget}},
		"the dead do not have to fetch":    {nodes: []string{"0 rR", "1 Pvt", "2 vt", "3 vthd", "4 vt"}, onMachine: []string{forget, "RetireNode 3 Ended"}, elsewhere: []string{forget, "RetireNode 3 Ended"}},
		"it is from before a recovery":     {nodes: []string{"0 d", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{"DiscardNode 0 Ended, saved"}, elsewhere: []string{wait, spare}},
		"it runs, and its row is gone":     {nodes: []string{"0 o", "1 Pvthf", "2 vthf", "3 vthf"}, onMachine: []string{wait}, elsewhere: []string{wait}},
		"it never was part of it":          {nodes: []string{"0 du", "1 Pvthf", "2 vt", "3 vt"}, onMachine: []string{"DiscardNode 0 Ended, saved"}, elsewhere: []string{"DiscardNode 0 Ended"}},
		"the last with all stays for now":  {nodes: []string{"0 vt", "1 Pvthf", "2 vthf", "3 vthf"}, onMachine: []string{"Wait History"}, elsewhere: []string{"Wait History"}},
		"the last stays if none can fetch": {nodes: []string{"0 vt", "1 Pvth", "2 vth", "3 vth"}, onMachine: []string{wait}, elsewhere: []string{wait}},
		"the last but one can go":          {nodes: []string{"0 vt", "1 Pvthf", "2 vt", "3 vthf"}, onMachine: []string{"RetireNode 0 TooMany"}, elsewhere: []string{"RetireNode 0 TooMany"}},
	} {
		for _, local := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " ", local), func(t *testing.T) {
				t.Parallel()
				o := provisiontest.Scene(tc.nodes...)
				if o.Local = local; strings.HasPrefix(name, "the last") {
					o.Nodes[0].Release, o.Target = "old", "first"
				}
				steps := plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningActive, Zones: []string{"a"}, CertificateDays: 90}, o)
				got, want := words(steps), tc.elsewhere
				if local {
					want = tc.onMachine
				}
				for i, s := range steps {
					if s.Save {
						got[i] += ", saved"
					}
				}
				if !slices.Equal(got, want) {
					t.Errorf("%q, want %q", got, want)
				}
			})
		}
	}
}

// TestLedgerWholeNamesNodesThatLackEntries reports which nodes lack a part of the ledger, and whose disk stays because of that.
func TestLedgerWholeNamesNodesThatLackEntries(t *testing.T) {
	t.Parallel()
	for want, nodes := range map[string][]string{
		"True Whole ": {"0 Pvt", "1 vt", "2 vt"},
		"False Fetching node 1 lacks the transactions before 500, the disk of node 0 stays until then":                                          {"0 rR", "1 Pvthf", "2 vt", "3 vt"},
		"False Missing node 1 lacks the transactions before 500, node 2 lacks the transactions before 500":                                      {"1 Pvth", "2 vth", "3 vt"},
		"False Missing node 1 lacks the transactions before 500, node 2 lacks the transactions before 500, the disk of node 0 stays until then": {"0 rRd", "1 Pvth", "2 vth"},
		"Unknown NotSeen ": {"0 Pvtu", "1 vtu", "2 vtu"},
	} {
		o := provisiontest.Scene(nodes...)
		d := model.Desired{NodeCount: 3, RunningState: model.RunningActive, CertificateDays: 90}
		if c := plan.WholeLedger(o, plan.Next(d, o)); c.Status+" "+c.Reason+" "+c.Message != want {
			t.Errorf("%v: got %+v, want %s", nodes, c, want)
		}
	}
}

func TestOnlyCopyLeavesOnlyByChoice(t *testing.T) {
	t.Parallel()
	const fails = "Fail 0 NodeHasOnlyCopy"
	upgrade := func(o *plan.Observed) { o.Nodes[0].Release, o.Upgrading = "old", true }
	marked := []string{"0 vtm", "1 Pvth", "2 vth", "3 vth"}
	replace := func(ordinal int, force bool) func(*plan.Observed) {
		return func(o *plan.Observed) {
			o.Changing = false
			o.Replacing = &model.ReplaceInput{Ordinal: ordinal, Force: force}
		}
	}
	for name, tc := range map[string]struct {
		nodes  []string
		change func(*plan.Observed)
		want   []string
	}{
		"an upgrade fails":             {[]string{"0 vt", "1 Pvth", "2 vth", "3 vth"}, upgrade, []string{fails}},
		"a scale-down takes another":   {[]string{"0 vth", "1 Pvth", "2 vth", "3 vt"}, func(*plan.Observed) {}, []string{"RetireNode 2 TooMany"}},
		"a user has forced it":         {marked, replace(0, true), []string{"RetireNode 0 Replaced"}},
		"a replacement fails":          {marked, replace(0, false), []string{fails}},
		"force is for one node":        {marked, replace(1, true), []string{"Wait 0 History"}},
		"a driver has marked it":       {marked, func(o *plan.Observed) { o.Changing = false }, []string{"Wait 0 History"}},
		"it still gets a successor":    {marked[:3], replace(0, false), []string{"StartNode Join a first Missing"}},
		"so does a dead node":          {[]string{"0 vtm", "1 Pvth", "2 vth", "3 vthd"}, replace(0, false), []string{"StartNode Join a first Missing"}},
		"which then leaves":            {append([]string{"4 vthd"}, marked...), replace(0, false), []string{"RetireNode 4 Ended"}},
		"it no longer responds":        {[]string{"0 vtms", "1 Pvth", "2 vth", "3 vth"}, replace(0, false), []string{"RetireNode 0 Replaced"}},
		"a dead node leaves meanwhile": {[]string{"0 vt", "1 Pvth", "2 vth", "3 vthd"}, upgrade, []string{"RetireNode 3 Ended"}},
		"members have banned its code": {[]string{"0 vt", "1 Pvth", "2 vth", "3 vth"}, func(o *plan.Observed) { upgrade(o); o.Nodes[0].Refused = true }, []string{"RetireNode 0 TooMany"}},
		"the endpoint still opens": {
			[]string{"0 vt", "1 Pvth", "2 vth", "3 vth"}, func(o *plan.Observed) { upgrade(o); o.EndpointServes = false }, []string{"Wait Endpoint"},
		},
	} {
		o := provisiontest.Scene(tc.nodes...)
		o.Local, o.Changing = true, true
		tc.change(&o)
		got := words(plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningActive, Zones: []string{"a"}, CertificateDays: 90}, o))
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestHistoryIsNotLeftToAStalledNode(t *testing.T) {
	t.Parallel()
	o := provisiontest.Scene("0 vtm", "1 vt", "2 vtPhf", "3 vthf")
	o.Nodes[1].Stalled = true
	steps := plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningActive, CertificateDays: 90}, o)
	if len(steps) != 1 || steps[0].Reason != plan.ReasonHistory {
		t.Errorf("got %+v, want node 0 to stay until a sound node has its files", steps)
	}
}

// TestSpareTriesOtherDisks follows the plan for three kept disks, on the machines m0 to m2. No spare ever starts.
func TestSpareTriesOtherDisks(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		disks, spare, machine string // the flags of the disks 1 and 2, and the flags and the machine of each spare
		open                  []string
		want                  []int // the disks that are lent
	}{
		"an open machine comes first": {"rRd", "Swu", "", []string{"m1", "m2"}, []int{1}},
		"all machines are full":       {"rRd", "Swuo", "", []string{"m0", "m1", "m2"}, []int{0, 1, 2}},
		"all machines are closed":     {"rRd", "Swuo", "", nil, []int{0, 1, 2}},
		"it ends on an open machine":  {"rRd", "Swuo", "", []string{"m1"}, []int{1, 0, 2, 1}},
		"no other disk helps":         {"rRdh", "Swuo", "", []string{"m1", "m2"}, []int{0}},
		"the only machine is full":    {"rRdh", "Swuo", "", []string{"m0"}, []int{0}},
		"the spare is copying":        {"rRd", "Swuo", "m0", []string{"m0", "m1", "m2"}, []int{0}},
	} {
		o := provisiontest.Scene("0 rRd", "1 "+tc.disks, "2 "+tc.disks, "3 Pvth", "4 vth", "5 vth")
		for i := range 3 {
			m := fmt.Sprint("m", i)
			o.Nodes[i].Machine = m
			o.Machines = append(o.Machines, driver.Machine{Name: m, Open: slices.Contains(tc.open, m)})
		}
		spare := provisiontest.Scene("6 " + tc.spare).Nodes[0]
		spare.Machine = tc.machine
		var got []int
		for range 20 {
			for _, s := range plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningActive, CertificateDays: 90}, o) {
				switch {
				case s.History != nil:
					got = append(got, s.History.Node)
					o.Nodes[s.History.Node].Lent++
					o.Nodes = append(o.Nodes, spare)
				case s.Kind == plan.StepDiscard:
					o.Nodes = slices.DeleteFunc(o.Nodes, func(n plan.NodeView) bool { return n.Ordinal == s.Ordinal })
				}
			}
		}
		if !slices.Equal(got, tc.want) || len(o.Nodes) != 7 {
			t.Errorf("%s: got the disks %v and %d nodes, want %v and one spare that keeps waiting", name, got, len(o.Nodes), tc.want)
		}
	}
}
