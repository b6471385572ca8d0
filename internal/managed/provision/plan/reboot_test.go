package plan_test

import (
	"strings"
	"testing"
	"time"

	"synod/internal/base/reboot"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

func chosen(choice reboot.Choice, nodes int) model.Desired {
	return model.Desired{NodeCount: nodes, RunningState: model.RunningActive, AfterReboot: choice}
}

func conditionOf(all []model.Condition, kind string) model.Condition {
	c := model.Network{Status: model.Status{Conditions: all}}.Condition(kind)
	c.Rate(model.StateSucceeded)
	return c
}

func TestLostQuorumIsRecoveredUnaskedOnlyIfItCannotReturn(t *testing.T) {
	t.Parallel()
	const recovers, waits = "CheckDisks Recovery, StopNodes Recovery", "Wait QuorumLost"
	ended := []string{"0 vtd", "1 vtd", "2 vt"}
	noneResponds := func(o *plan.Observed) {
		o.LastVoters = o.Service.Voters
		o.Service = plan.Service{}
		o.Nodes[len(o.Nodes)-1].Unresponsive = time.Minute
	}
	for name, tc := range map[string]struct {
		choice reboot.Choice
		nodes  []string
		change func(*plan.Observed)
		want   string
	}{
		"a node that never served": {"", []string{"0 vtd", "1 vtd", "2 u"}, noneResponds, "StopNodes Recovery"},
		"a node that has served":   {"", []string{"0 vtd", "1 vtd", "2"}, noneResponds, waits},
		"keepers":                  {reboot.Keepers, ended, nil, recovers},
		"sealed resume":            {reboot.SealedResume, ended, nil, recovers},
		"half of the voters":       {reboot.Keepers, []string{"0 vtd", "1 vtd", "2 vt", "3 vt"}, nil, recovers},
		"only a new node runs":     {reboot.Keepers, []string{"0 vtd", "1 vtd", "2"}, noneResponds, recovers},
		"no choice":                {"", ended, nil, waits},
		"people":                   {reboot.People, ended, nil, waits},
		"a silent node":            {reboot.Keepers, []string{"0 vtd", "1 vts", "2 vt"}, nil, waits},
		"an election may end it":   {reboot.Keepers, ended, func(o *plan.Observed) { o.Leaderless = time.Second }, waits},
		"a ledger in memory":       {reboot.Keepers, ended, func(o *plan.Observed) { o.Nodes[2].Volatile = "no disk" }, waits},
		"a foreign node":           {reboot.Keepers, ended, func(o *plan.Observed) { o.Foreign = []plan.ForeignNode{{}} }, waits},
		"a recovery has begun":     {reboot.Keepers, []string{"0 vtd", "1 c"}, noneResponds, waits},
	} {
		o := provisiontest.Scene(tc.nodes...)
		o.Leaderless = time.Minute
		if tc.change != nil {
			tc.change(&o)
		}
		got := strings.Join(words(plan.Next(chosen(tc.choice, 3), o)), ", ")
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestRebootGoesByTheStateOfTheService(t *testing.T) {
	t.Parallel()
	people := plan.Members{HoldShares: true}
	sealed := plan.Sealing{Allowed: true, Sealed: 1}
	for _, tc := range []struct {
		choice  reboot.Choice
		members plan.Members
		sealing plan.Sealing
		want    string // the outcome, and the condition's reason and severity
	}{
		{"", people, plan.Sealing{}, "People  Ok"},
		{"", plan.Members{}, plan.Sealing{}, "Operator  Ok"},
		{reboot.People, people, sealed, "SealedResume  Ok"},
		{reboot.SealedResume, people, sealed, "SealedResume SealedResume Ok"},
		{reboot.SealedResume, people, plan.Sealing{}, "People SealingNotAllowed Warning"},
		{reboot.SealedResume, people, plan.Sealing{Allowed: true, Sealed: 2, Faults: []string{"node 2"}}, "People NotSealed Warning"},
		{reboot.Keepers, people, plan.Sealing{}, "People KeepersPending Info"},
		{reboot.Keepers, plan.Members{HoldShares: true, SetUp: true}, plan.Sealing{}, "People KeepersNotReady Warning"},
		{reboot.Keepers, plan.Members{HoldShares: true, SetUp: true, Ready: true}, plan.Sealing{}, "Keepers Keepers Ok"},
	} {
		o := provisiontest.Scene("0 Pvt")
		o.Members, o.Sealing = &tc.members, &tc.sealing
		c := conditionOf(plan.Conditions(nil, chosen(tc.choice, 1), o, nil, ""), model.ConditionSurvivesReboot)
		got := o.Reboot().Outcome + " " + c.Reason + " " + c.Severity
		if got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

func TestOperatorWhoSignsByHandIsNeededAfterAReboot(t *testing.T) {
	t.Parallel()
	for _, members := range []plan.Members{{}, {HoldShares: true, SetUp: true, Ready: true}} {
		o := provisiontest.Scene("0 Pvt", "1 vt", "2 vt")
		o.Members, o.Sealing = &members, &plan.Sealing{}
		o.SignsByHand = true
		c := conditionOf(plan.Conditions(nil, chosen(reboot.Keepers, 3), o, nil, ""), model.ConditionSurvivesReboot)
		if o.Reboot().Outcome != model.OutcomePeople || c.Status != "False" || !strings.Contains(c.Message, "by hand") {
			t.Errorf("%+v: got %+v and %+v", members, o.Reboot(), c)
		}
	}
}

func TestSurvivesRebootChangesOnlyWithWhatIsKnown(t *testing.T) {
	t.Parallel()
	var all []model.Condition
	now := provisiontest.Noon
	for _, step := range []struct {
		name, node string
		members    *plan.Members
		want       string
	}{
		{"a new network", "0 Pvt", &plan.Members{}, model.ReasonKeepersPending},
		{"half a day later", "0 Pvt", &plan.Members{}, model.ReasonKeepersPending},
		{"a day later", "0 Pvt", &plan.Members{}, model.ReasonKeepersNotReady},
		{"an outage ends no fault", "0 vtd", nil, model.ReasonKeepersNotReady},
		{"keepers report", "0 Pvt", &plan.Members{SetUp: true, Ready: true}, model.OutcomeKeepers},
		{"an election", "0 vt", nil, model.OutcomeKeepers},
		{"their next reports are due", "0 Pvt", &plan.Members{SetUp: true, Settling: true}, model.OutcomeKeepers},
		{"an outage", "0 vtd", nil, model.ReasonNotSeen},
		{"keepers are revoked", "0 Pvt", &plan.Members{}, model.ReasonKeepersNotReady},
	} {
		now = now.Add(12 * time.Hour)
		o := provisiontest.Scene(step.node)
		o.Now, o.Members, o.Sealing = now, step.members, &plan.Sealing{}
		all = plan.Conditions(all, chosen(reboot.Keepers, 1), o, nil, "")
		got := conditionOf(all, model.ConditionSurvivesReboot)
		if got.Reason != step.want {
			t.Errorf("%s: got %+v, want %s", step.name, got, step.want)
		}
	}
	all = plan.Conditions(all, chosen(reboot.People, 1), provisiontest.Scene("0 Pvt"), nil, "")
	if conditionOf(all, model.ConditionSurvivesReboot).Type != "" {
		t.Error("the condition has outlasted the choice")
	}
}

func TestPeopleAreCalledOnlyWhenKeepersCannotBeExpected(t *testing.T) {
	t.Parallel()
	const keepers, people = "Wait Keepers", "WaitForMembers RecoveryVote"
	ready, late := plan.Members{SetUp: true, Ready: true}, plan.Members{SetUp: true, Expected: true}
	for name, tc := range map[string]struct {
		members plan.Members
		waited  time.Duration
		change  func(*plan.Observed)
		want    string
	}{
		"no keepers":         {plan.Members{}, 0, nil, people},
		"no reports yet":     {late, 30 * time.Second, nil, keepers},
		"no reports at all":  {late, time.Minute, nil, people},
		"they refuse":        {plan.Members{SetUp: true}, 30 * time.Second, nil, people},
		"their usual wait":   {ready, 2 * time.Minute, nil, keepers},
		"they take too long": {ready, model.KeepersTime, nil, people},
		"a copy":             {ready, 0, func(o *plan.Observed) { o.MayBeCopy = true }, people},
		"people were called": {ready, 0, func(o *plan.Observed) { o.Waited.People = true }, people},
		"a new candidate":    {late, time.Hour, func(o *plan.Observed) { o.Service.Key = "next" }, keepers},
	} {
		o := provisiontest.Scene("0 Pvt")
		o.Service.Status, o.Members = tables.ServiceRecovering, &tc.members
		o.Waited = &model.Waiting{For: model.WaitingForVotes, Since: o.Now.Add(-tc.waited)}
		if tc.change != nil {
			tc.change(&o)
		}
		got := strings.Join(words(plan.Next(chosen("", 1), o)), ", ")
		if got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestWaitNamesThoseWhoHaveNotDoneTheirPart(t *testing.T) {
	t.Parallel()
	o := provisiontest.Scene("0 Pvt")
	o.Members = &plan.Members{Voted: []string{"a"}, All: []model.MemberStatus{
		{ID: "a", Name: "ann"}, {ID: "b", Name: "bob", HasKeeper: true, Reason: "it refuses"}, {ID: "c", Name: "cy"},
	}}
	o.Service.SharesMissing = []string{"c", "operator"}
	o.Trust = &plan.Trust{Succession: &plan.Succession{UnsignedIDs: []string{"a", "c"}}}
	for status, want := range map[tables.ServiceStatus]string{
		tables.ServiceRecovering:               "waiting for bob, cy; it refuses",
		tables.ServiceWaitingForRecoveryShares: "waiting for cy",
		tables.ServiceOpen:                     "waiting for ann, cy",
	} {
		o.Service.Status = status
		got := o.Waiting().Message
		if !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want %q at the end", status, got, want)
		}
	}
	o.Service.Status, o.MayBeCopy = tables.ServiceOpen, true
	missing := conditionOf(plan.Conditions(nil, chosen("", 1), o, nil, ""), model.ConditionSuccessionMissing)
	if o.Waiting() != nil || missing.Type != "" {
		t.Errorf("got %+v and %+v, want no call to sign for a copy", o.Waiting(), missing)
	}
}
