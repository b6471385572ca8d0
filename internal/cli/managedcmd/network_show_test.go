package managedcmd

import (
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/managed/model"
)

func TestShowPrintsOnlyConditionsThatNeedAttention(t *testing.T) {
	for kind, bad := range map[string]string{
		model.ConditionAvailable: "False", model.ConditionCertsValid: "False", model.ConditionBackupRecent: "False", model.ConditionLogsExported: "False", model.ConditionNodesAllowed: "False",
		model.ConditionLedgerWhole: "False", model.ConditionDisksKept: "True",
		model.ConditionDegraded: "True", model.ConditionQuorumAtRisk: "True", model.ConditionWaitingForMembers: "True", model.ConditionForeignNodes: "True",
	} {
		for _, status := range []string{"True", "False"} {
			var out strings.Builder
			net := &networkResource{}
			net.Properties.Conditions = []model.Condition{{Type: kind, Status: status, Reason: "Word", Message: "what is left to do"}}
			printNetwork(&command.Printer{Out: &out}, net)
			if told := strings.Contains(out.String(), kind+": what is left to do"); told != (status == bad) {
				t.Errorf("%s is %s: got it printed: %t, want %t:\n%s", kind, status, told, !told, out.String())
			}
		}
	}
}

func TestShowCountsTheExtraNodeOfAReplacement(t *testing.T) {
	for healthy, want := range map[int]string{2: "2 of 3 healthy", 3: "3 of 3 healthy", 4: "4 healthy, of which 3 will stay"} {
		got := healthyOf(healthy, 3)
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
