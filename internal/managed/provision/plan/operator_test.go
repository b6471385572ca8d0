package plan_test

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/store/tables"
)

func TestServerThatIsNoMemberProposesNothing(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		nodes                []string
		status               tables.ServiceStatus
		local, unrecoverable bool
		want                 string
	}{
		"local nodes join":   {nodes: []string{"0 Pvt", "1 vt"}, status: tables.ServiceRecovering, local: true, want: "StartNode Join a first Missing"},
		"pods join later":    {nodes: []string{"0 Pvt"}, status: tables.ServiceRecovering, want: "WaitForMembers RecoveryVote"},
		"a node is Pending":  {nodes: []string{"0 Pvt", "1 p"}, status: tables.ServiceRecovering, local: true, want: "WaitForMembers RecoveryVote"},
		"shares are missing": {nodes: []string{"0 Pvt"}, status: tables.ServiceRecovering, unrecoverable: true, want: "Fail RecoverySharesMissing"},
		"a node has died":    {nodes: []string{"0 Pvt", "1 vt", "2 vtd"}, status: tables.ServiceOpen, local: true, want: "WaitForMembers OperatorApproval"},
	} {
		o := provisiontest.Scene(tc.nodes...)
		o.Operator, o.MissingOperator = "", &plan.MissingOperator{Unrecoverable: tc.unrecoverable}
		o.Service.Status, o.Service.OperatorHolds, o.Local = tc.status, false, tc.local
		d := model.Desired{NodeCount: 3, Zones: []string{"a"}, RunningState: model.RunningActive}
		if got := strings.Join(words(plan.Next(d, o)), ", "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestStatusSaysWhenOnlyTheLostKeysHelp(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		missing      plan.MissingOperator
		status       tables.ServiceStatus
		keys, adding bool
	}{
		"members hold shares": {status: tables.ServiceOpen, adding: true},
		"members hold none":   {missing: plan.MissingOperator{NoShares: true}, status: tables.ServiceOpen, keys: true, adding: true},
		"no members":          {missing: plan.MissingOperator{NoShares: true, NoMembers: true}, status: tables.ServiceOpen, keys: true},
		"after a restart":     {missing: plan.MissingOperator{Unrecoverable: true}, status: tables.ServiceRecovering, keys: true},
	} {
		o := provisiontest.Scene("0 Pvt")
		o.Operator, o.MissingOperator, o.Service.Status = "", &tc.missing, tc.status
		d := model.Desired{NodeCount: 1, Zones: []string{"a"}, RunningState: model.RunningActive}
		said := ""
		for _, c := range plan.Conditions(nil, d, o, plan.Next(d, o), "") {
			if c.Type == model.ConditionAvailable || c.Type == model.ConditionWaitingForMembers {
				said += c.Message
			}
		}
		if strings.Contains(said, "Secret synod-operator-member") != tc.keys || strings.Contains(said, "synod member add") != tc.adding {
			t.Errorf("%s: got %q, want the keys: %t, and a new member: %t", name, said, tc.keys, tc.adding)
		}
	}
}
