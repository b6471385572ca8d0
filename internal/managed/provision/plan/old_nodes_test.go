package plan_test

import (
	"strings"
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/managed/provision/release"
	"synod/internal/store/tables"
)

func TestOldNodesAreOnlyStoppedOnRequest(t *testing.T) {
	t.Parallel()
	const refused = "Fail OperationNotAllowed"
	for name, tc := range map[string]struct {
		nodes, want string
		change      func(*model.Desired, *plan.Observed)
	}{
		"a node has died":      {nodes: "0 Pvt,1 vtz,2 vtd", want: refused},
		"a disk could go":      {nodes: "0 Pvt,1 vtz,2 rRd,3 vt", want: refused},
		"the majority is lost": {"0 vt,1 vtzd,2 vtd", refused, func(_ *model.Desired, o *plan.Observed) { o.Recovering = provisiontest.Noon }},
		"a restore in place":   {"0 Pvt", refused, func(_ *model.Desired, o *plan.Observed) { o.Restoring, o.Staged = true, true }},
		"a create":             {"0 Pvt", "Wait ReleaseTooOld", func(_ *model.Desired, o *plan.Observed) { o.Fresh = true }},
		"a pause":              {"0 Pvt", "StopNodes Paused", func(d *model.Desired, _ *plan.Observed) { d.RunningState = model.RunningPaused }},
		"a deletion":           {"0 Pvt", "DiscardNode 0 Deleted,RemoveNetwork Deleted", func(d *model.Desired, _ *plan.Observed) { d.Deleted = true }},
	} {
		d, o := withReaders(0, strings.Split(tc.nodes, ",")...)
		o.Nodes[0].TooOld = true
		if tc.change != nil {
			tc.change(&d, &o)
		}
		if got := strings.Join(words(plan.Next(d, o)), ","); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestMembersOpenAnOldServiceOnHardware(t *testing.T) {
	t.Parallel()
	for kind, want := range map[string]string{release.VirtualHostData: "ReopenService Recovery", release.SNPHostData: "WaitForMembers RecoveryVote"} {
		d, o := withReaders(0, "0 Pvt", "1 vtz", "2 vt")
		o.LeavesOldRelease, o.TargetCode = true, release.Code{kind: {"new"}}
		o.Service.Status, o.Service.OperatorHolds, o.Service.Holders, o.Service.Members = tables.ServiceRecovering, true, 1, 2
		if got := strings.Join(words(plan.Next(d, o)), ","); got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}
