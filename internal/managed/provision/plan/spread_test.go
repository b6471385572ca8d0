package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

// machineNamed returns a machine whose zone is the first letter of its name. Names with x have no zone, and
// those that end in - are closed.
func machineNamed(name string) driver.Machine {
	name, closed := strings.CutSuffix(name, "-")
	return driver.Machine{Name: name, Zone: strings.Trim(name[:1], "x"), Open: !closed}
}

// placed is a network with a voter on each machine of the first list, in a cluster with the machines of the
// second. Node 0 is the primary.
func placed(voters, machines string) (model.Desired, plan.Observed) {
	names := strings.Fields(voters)
	nodes := []string{"0 Pvt"}
	for i := 1; i < len(names); i++ {
		nodes = append(nodes, fmt.Sprint(i, " vt"))
	}
	o := provisiontest.Scene(nodes...)
	for i, name := range names {
		o.Nodes[i].Machine, o.Nodes[i].Zone = name, machineNamed(name).Zone
	}
	for name := range strings.FieldsSeq(machines) {
		o.Machines = append(o.Machines, machineNamed(name))
	}
	return model.Desired{NodeCount: len(names), RunningState: model.RunningActive, CertificateDays: 90}, o
}

// withMover adds the waiting node of the move that is due.
func withMover(t *testing.T, d model.Desired, o *plan.Observed) {
	t.Helper()
	steps := plan.Next(d, *o)
	if len(steps) != 1 || steps[0].Placement == nil {
		t.Fatalf("got %v, want a move", words(steps))
	}
	o.Nodes = append(o.Nodes, plan.NodeView{Node: driver.Node{Ordinal: 9, Alive: true, Waiting: "no room", StartedAt: o.Now, Release: o.Target, Placement: steps[0].Placement}})
}

func TestQuorumAtRiskNamesTheMachineOrZone(t *testing.T) {
	t.Parallel()
	const a1 = "True OneMachine Warning writes stop if machine a1 is lost: it has 2 of 3 voting nodes (node 0, node 1). "
	const a = "writes stop if zone a is lost: it has 2 of 3 voting nodes (node 0, node 1). "
	for name, tc := range map[string]struct {
		voters, machines, want string
		change                 func(*model.Desired, *plan.Observed)
	}{
		"spread":           {voters: "a1 b1 c1", machines: "a1 b1 c1", want: "False AllWell Ok "},
		"drained":          {voters: "a1 a1 b1", machines: "a1 b1 c1-", want: a1 + "No other machine can take one of them"},
		"open again":       {voters: "a1 a1 b1", machines: "a1 b1 c1", want: a1 + "One of them will move"},
		"full":             {"a1 a1 b1", "a1 b1 c1", a1 + "Node 9 is to replace one of them, and is waiting to start: no room", func(d *model.Desired, o *plan.Observed) { withMover(t, *d, o) }},
		"zone lost":        {voters: "a1 a2 b1", machines: "a1 a2 b1 c1-", want: "True OneZone Warning " + a + "No other zone can take one of them"},
		"two zones":        {voters: "a1 a2 b1", machines: "a1 a2 b1", want: "True TwoZones Info " + a + "A network needs three zones to survive the loss of one"},
		"two chosen zones": {"a1 a2 b1", "a1 a2 b1 c1", "True TwoZones Info " + a + "A network needs three zones to survive the loss of one", func(d *model.Desired, _ *plan.Observed) { d.Zones = []string{"a", "b"} }},
		"one zone":         {voters: "a1 a2 a3", machines: "a1 a2 a3", want: "False AllWell Ok writes stop if zone a is lost: it has 3 of 3 voting nodes (node 0, node 1, node 2). The network has no other zone"},
		"no zones":         {voters: "x1 x2 x3", machines: "x1 x2 x3", want: "False AllWell Ok "},
		"one machine":      {voters: "x1 x1 x1", machines: "x1", want: "True OneMachine Warning writes stop if machine x1 is lost: it has 3 of 3 voting nodes (node 0, node 1, node 2). No other machine can take one of them"},
		"one node":         {voters: "a1", machines: "a1 b1", want: "False AllWell Ok "},
		"five":             {voters: "a1 a1 b1 b1 c1", machines: "a1 b1 c1", want: "False AllWell Ok "},
		"four of five":     {"a1 a1 b1 b1 c1", "a1 b1 c1", "True OneMachine Warning writes stop if machine a1 is lost: it has 2 of 5 voting nodes (node 0, node 1)", func(_ *model.Desired, o *plan.Observed) { o.Nodes[4].Silent = true }},
		"two of three":     {"a1 b1 c1", "a1 b1 c1", "True OneMoreLoss Error writes need 2 of the 3 voting nodes, and the network has 2 left", func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].Alive = false }},
		"a read replica": {"a1 b1 c1", "a1 b1 c1", "False AllWell Ok ", func(_ *model.Desired, o *plan.Observed) {
			o.Nodes = append(o.Nodes, plan.NodeView{Status: "Trusted", Node: driver.Node{Ordinal: 3, NodeID: "id3", Alive: true, Reader: true, Machine: "a1", Zone: "a"}})
		}},
		"processes, whose zones are only labels": {"a1 a1 b1", "", "False AllWell Ok ", func(_ *model.Desired, o *plan.Observed) {
			for i := range o.Nodes {
				o.Nodes[i].Machine = ""
			}
		}},
	} {
		d, o := placed(tc.voters, tc.machines)
		if tc.change != nil {
			tc.change(&d, &o)
		}
		c := model.Network{Status: model.Status{Conditions: plan.Conditions(nil, d, o, nil, "")}}.Condition(model.ConditionQuorumAtRisk)
		c.Rate(model.StateSucceeded)
		if got := strings.Join([]string{c.Status, c.Reason, c.Severity, c.Message}, " "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestAVoterMovesOnlyToABetterMachine(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ voters, machines, zones, want string }{
		{"a1 b1 c1", "a1 a2 b1 c1 d1", "", ""},
		{"a1 a1 b1", "a1 b1 c1-", "", ""},
		{"a1 a1 b1", "a1 b1 c1", "", `["c"] [a1 b1]`},
		{"a1 a1 b1", "a1 b1 c1", "a b", ""},
		{"a1 a1 b1", "a1 b1 c1", "1 2 3", `["c"] [a1 b1]`},
		{"a1 a1 a1", "a1 b1", "", `["b"] [a1]`},
		{"a1 a2 b1", "a1 a2 b1 b2", "", ""},
		{"a1 a2 b1", "a1 a2 b1 b2 c1", "", `["c"] [a1 a2 b1]`},
		{"a1 a1 b1", "a1 b1 b2 c1", "", `["c"] [a1 b1]`},
		{"a1 a1 b1", "a1 b1 b2", "", `["b"] [a1 b1]`},
		{"x1 x1 x2", "x1 x2 x3", "", `[""] [x1 x2]`},
		{"x1 x1 x1", "x1", "", ""},
		{"a1 a2 a3 b1 c1", "a1 a2 a3 b1 c1-", "", `["b"] [a1 a2 a3 c1]`},
		{"a1 a1 b1 b2 c1", "a1 a2 b1 b2 c1", "", ""}, // zone a would have three of six for a time
		{"a1 a1 b1 b2 c1", "a1 a2 b1 b2 c1 c2", "", `["c"] [a1 b1 b2 c1]`},
	} {
		d, o := placed(tc.voters, tc.machines)
		d.Zones = strings.Fields(tc.zones)
		got := ""
		for _, s := range plan.Next(d, o) {
			got += fmt.Sprintf("%q %v", s.Placement.Zones, s.Placement.Avoid)
		}
		if got != tc.want {
			t.Errorf("voters on %s of %s, zones %q: got %s, want %s", tc.voters, tc.machines, tc.zones, got, tc.want)
		}
	}
}

// A move begins only when nothing else is to do, and its waiting node never delays other work.
func TestAMoveGivesWay(t *testing.T) {
	t.Parallel()
	const discard = "DiscardNode 9 NotNeeded"
	for name, tc := range map[string]struct {
		change        func(*model.Desired, *plan.Observed)
		begins        bool
		whileOneWaits string
	}{
		"nothing":              {func(*model.Desired, *plan.Observed) {}, true, ""},
		"an hour passes":       {func(_ *model.Desired, o *plan.Observed) { o.Now = o.Now.Add(plan.MoveTimeout + 1) }, true, "DiscardNode 9 NoRoom"},
		"another zone":         {func(_ *model.Desired, o *plan.Observed) { o.Machines = append(o.Machines, machineNamed("d1")) }, true, discard},
		"a read replica lacks": {func(d *model.Desired, o *plan.Observed) { d.Readers, o.Service.Readers = 1, []string{} }, true, "StartNode Join  first Missing"},
		"a voter is slow":      {func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].Unresponsive = time.Second }, false, ""},
		"a voter fetches":      {func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].Fetching = true }, false, ""},
		"machine closes":       {func(_ *model.Desired, o *plan.Observed) { o.Machines[2].Open = false }, false, discard},
		"a voter ends":         {func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].Alive = false }, false, discard},
		"a disk is full":       {func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].DiskFull = true }, false, discard},
		"a replacement":        {func(_ *model.Desired, o *plan.Observed) { o.Nodes[2].Replace = true }, false, discard},
		"more nodes":           {func(d *model.Desired, _ *plan.Observed) { d.NodeCount = 5 }, false, discard},
		"an upgrade":           {func(_ *model.Desired, o *plan.Observed) { o.Target = "next" }, false, discard},
		"a pause":              {func(d *model.Desired, _ *plan.Observed) { d.RunningState = model.RunningPaused }, false, discard},
		"a restore":            {func(_ *model.Desired, o *plan.Observed) { o.Restoring = true }, false, discard},
		"a recovery":           {func(_ *model.Desired, o *plan.Observed) { o.Service.Status = "Recovering" }, false, discard},
		"no node responds":     {func(_ *model.Desired, o *plan.Observed) { o.Service = plan.Service{} }, false, discard},
		"release is gone":      {func(_ *model.Desired, o *plan.Observed) { o.TargetKnown = false }, false, ""},
	} {
		d, o := placed("a1 a1 b1", "a1 b1 c1")
		tc.change(&d, &o)
		if steps := plan.Next(d, o); slices.ContainsFunc(steps, func(s plan.Step) bool { return s.Placement != nil }) != tc.begins {
			t.Errorf("%s: got %v, want a move: %v", name, words(steps), tc.begins)
		}
		d, o = placed("a1 a1 b1", "a1 b1 c1")
		withMover(t, d, &o)
		tc.change(&d, &o)
		if got := strings.Join(words(plan.Next(d, o)), ", "); got != tc.whileOneWaits {
			t.Errorf("%s, while a node waits: got %q, want %q", name, got, tc.whileOneWaits)
		}
	}
}

// neededPlaces returns the machines and zones without which the voters have no majority.
func neededPlaces(voters []plan.NodeView) (needed []string) {
	count := map[string]int{}
	for _, n := range voters {
		count[n.Machine]++
		count[n.Zone]++
	}
	for place, there := range count {
		if (len(voters)-there)*2 <= len(voters) {
			needed = append(needed, place)
		}
	}
	return needed
}

// From every placement, and whichever allowed machine the scheduler takes, the moves end with a network
// that survives the loss of any machine or zone. No step on the way adds a place that it needs.
func TestMovesEndAndNeverAddARisk(t *testing.T) {
	t.Parallel()
	const cluster = "a1 a2 b1 b2 c1"
	seen := map[string]bool{}
	var follow func(voters []string, moves int)
	follow = func(voters []string, moves int) {
		if moves > 2*len(voters) {
			t.Fatalf("%v: got %d moves, want at most two for each voter", voters, moves)
		}
		slices.Sort(voters[1:])
		if seen[fmt.Sprint(voters)] {
			return
		}
		defer func() { seen[fmt.Sprint(voters)] = true }()
		d, o := placed(strings.Join(voters, " "), cluster)
		steps, before := plan.Next(d, o), neededPlaces(o.Nodes)
		if len(steps) == 0 {
			if len(before) > 0 {
				t.Errorf("%v: got no move, want one away from %v", voters, before)
			}
			return
		}
		for _, m := range o.Machines {
			if to := steps[0].Placement; !slices.Contains(to.Zones, m.Zone) || slices.Contains(to.Avoid, m.Name) {
				continue
			}
			more := append(slices.Clone(voters), m.Name)
			_, during := placed(strings.Join(more, " "), cluster)
			retire := plan.Next(d, during)
			if len(retire) != 1 || retire[0].Kind != plan.StepRetire || retire[0].Ordinal == 0 || retire[0].Ordinal == len(voters) {
				t.Fatalf("%v: got %v, want to retire an old backup", more, words(retire))
			}
			gone := retire[0].Ordinal
			for _, place := range slices.Concat(neededPlaces(during.Nodes), neededPlaces(slices.Delete(during.Nodes, gone, gone+1))) {
				if !slices.Contains(before, place) {
					t.Errorf("%v to %s: got a need for %s, want only %v", voters, m.Name, place, before)
				}
			}
			follow(slices.Delete(more, gone, gone+1), moves+1)
		}
	}
	var all func(voters []string)
	all = func(voters []string) {
		if len(voters) == 3 || len(voters) == 5 {
			follow(slices.Clone(voters), 0)
		}
		if len(voters) < 5 {
			for name := range strings.FieldsSeq(cluster) {
				all(append(voters, name))
			}
		}
	}
	all(nil)
}

func TestMovesThatFailBecomeRare(t *testing.T) {
	t.Parallel()
	var m plan.Mover
	now := provisiontest.Noon
	// next returns the time until a move begins, or an hour if none does.
	next := func(idle bool) (waited time.Duration) {
		for waited < time.Hour && len(m.Delay([]plan.Step{{Kind: plan.StepStart, Placement: &driver.Placement{}}}, now.Add(waited), idle)) == 0 {
			waited += time.Second
		}
		now = now.Add(waited)
		return waited
	}
	got := []time.Duration{next(false)}
	for range 7 {
		got = append(got, next(true))
	}
	m.Delay([]plan.Step{{Kind: plan.StepRetire, Reason: "TooMany"}}, now, true)
	got = append(got, next(true))
	if want := "[1h0m0s 30s 1m0s 2m0s 4m0s 8m0s 16m0s 16m0s 30s]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestVoterThatWaitsAgainKeepsItsDisk(t *testing.T) {
	t.Parallel()
	for _, spare := range []bool{false, true} {
		d, o := placed("a1 b1 c1", "a1 b1 c1")
		n := &o.Nodes[2]
		if n.Waiting, n.Spare = "its container is being created", spare; !spare {
			n.Placement = &driver.Placement{Zones: []string{"c"}}
		}
		if steps := plan.Next(d, o); slices.ContainsFunc(steps, func(s plan.Step) bool { return s.Kind == plan.StepDiscard }) {
			t.Errorf("spare: %t: got %q, want no voter discarded", spare, words(steps))
		}
	}
}
