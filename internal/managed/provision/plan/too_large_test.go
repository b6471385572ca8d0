package plan_test

import (
	"strings"
	"testing"

	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/release"
	"synod/internal/node/nodewire/headroom"
)

func TestUpgradeKeepsOldNodesWhileTheStateDoesNotFit(t *testing.T) {
	t.Parallel()
	const three = "0 Pvt,1 vtz,2 vt"
	fits := func(o *plan.Observed) { o.Headroom.Full = "" }
	oldRefused := upgrade("n")
	for name, tt := range map[string]struct {
		nodes   string
		readers int
		before  string // the last result of JudgeStateSize
		change  func(*plan.Observed)
		want    string
	}{
		"it fits":                     {three + ",3 vtzn", 0, "", fits, "RetireNode 2 TooMany"},
		"it was full before as well":  {three + ",3 vtzn", 0, "", func(o *plan.Observed) { setUnlimited(o, false) }, "RetireNode 2 TooMany"},
		"the new voter leaves":        {three + ",3 vtzn", 0, "", nil, "RetireNode 3 TooMany"},
		"also as primary":             {"0 vt,1 vtz,2 vt,3 Pvtzn", 0, "", nil, "RetireNode 3 TooMany"},
		"also if the upgrade failed":  {three + ",3 vtzn", 0, "", func(o *plan.Observed) { o.Upgrading = false }, "RetireNode 3 TooMany"},
		"no other one joins":          {three, 0, "next", nil, "Wait StateTooLarge"},
		"another release is tried":    {three, 0, "other", nil, "StartNode Join b next Upgrade"},
		"a canceled upgrade is over":  {three, 0, "next", func(o *plan.Observed) { o.Target, o.Upgrading = "first", false }, ""},
		"a needed one is replaced":    {"0 Pvt,2 vt,3 vtzn", 0, "", nil, "StartNode Join b first StateTooLarge"},
		"unless no old one can join":  {"0 Pvt,2 vt,3 vtzn", 0, "", oldRefused, "Wait StateTooLarge"},
		"a lost voter":                {"0 Pvt,1 vtzd,2 vt", 0, "next", nil, "StartNode Join b first Missing"},
		"where no old one can join":   {"0 Pvt,1 vtzd,2 vt", 0, "next", oldRefused, "StartNode Join b next Missing"},
		"no old voter is left":        {"3 Pvtn,4 vtzn,5 vtn", 0, "next", oldRefused, ""},
		"a lost read replica leaves":  {three + ",4 ted", 1, "next", nil, "RetireNode 4 Ended"},
		"an old one takes its place":  {three, 1, "next", nil, "StartNode Join a first Missing"},
		"and is not upgraded":         {three + ",4 tE", 1, "next", nil, "Wait StateTooLarge"},
		"a new read replica may stay": {three + ",4 tEn", 1, "next", nil, "Wait StateTooLarge"},
	} {
		d, o := withReaders(tt.readers, strings.Split(tt.nodes, ",")...)
		upgrade("f", "n")(&o)
		o.Upgrading, o.Runs, o.RunsCode = true, "first", release.Code{release.VirtualHostData: {"f"}}
		setUnlimited(&o, true)
		o.Headroom = &headroom.Report{}
		if strings.Contains(tt.nodes, "n") { // only a new node measures the state
			o.Headroom.Full = "full"
		}
		if tt.change != nil {
			tt.change(&o)
		}
		after := o.JudgeStateSize(tt.before)
		if o.StateTooLarge != (after == "next") {
			t.Errorf("%s: got StateTooLarge %t, but %q to remember", name, o.StateTooLarge, after)
		}
		steps := plan.Next(d, o)
		got := strings.Join(words(steps), ",")
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
		if got == "Wait StateTooLarge" && !steps[0].WaitsForOthers() {
			t.Errorf("%s: the wait has a time limit", name)
		}
	}
}

// setUnlimited says whether the nodes of the first release lack a limit of the state.
func setUnlimited(o *plan.Observed, unlimited bool) {
	for i, n := range o.Nodes {
		o.Nodes[i].Unlimited = unlimited && n.Release == "first"
	}
}
