package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestVolatileDiskIsAnErrorUntilItsNodeIsGone(t *testing.T) {
	o := provisiontest.Scene("0 vtP")
	var n model.Network
	for _, c := range []struct{ volatile, status, severity string }{{"", "", model.SeverityOk}, {"why", "False", model.SeverityError}, {"", "True", model.SeverityOk}} {
		o.Nodes[0].Volatile = c.volatile
		n.Status.Conditions = plan.Conditions(n.Status.Conditions, model.Desired{NodeCount: 1}, o, nil, "")
		got := n.Condition(model.ConditionDisksDurable)
		if got.Rate(model.StateSucceeded); got.Status != c.status || got.Severity != c.severity || !strings.HasSuffix(got.Message, c.volatile) {
			t.Errorf("got %+v, want %+v", got, c)
		}
	}
}

func TestOnlyRunningNodesWaitForTheLoadBalancer(t *testing.T) {
	for old, want := range map[string]string{"1 vtm": "Wait LoadBalancer", "1 vtd": "RetireNode 1 Ended", "1 vts": "RetireNode 1 Replaced"} {
		o := provisiontest.Scene("0 vtP", old, "2 vt", "3 vt")
		o.Nodes[3].Registering = true
		steps := plan.Next(model.Desired{NodeCount: 3, CertificateDays: 90}, o)
		if !slices.Equal(words(steps), []string{want}) {
			t.Errorf("%s: got %q, want %q", old, words(steps), want)
		}
	}
}

func TestPauseThatWouldLoseTheLedgerIsRefused(t *testing.T) {
	for volatile, want := range map[string]plan.StepKind{"": plan.StepPause, "why": plan.StepFail} {
		o := provisiontest.Scene("0 vtP", "1 vt", "2 vt")
		o.Nodes[1].Volatile = volatile
		if got := plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningPaused}, o); len(got) != 1 || got[0].Kind != want {
			t.Errorf("%q: got %q, want only %s", volatile, words(got), want)
		}
	}
}

func TestRecoveryThatWouldLoseTheLastLedgerIsRefused(t *testing.T) {
	for volatile, want := range map[string]plan.StepKind{"": plan.StepPause, "why": plan.StepFail} {
		o := provisiontest.Scene("0 vtP", "1 vtd", "2 vtd")
		o.Nodes[0].Volatile, o.Recovering = volatile, o.Now.Add(time.Second)
		if got := plan.Next(model.Desired{NodeCount: 3, RunningState: model.RunningActive}, o); len(got) != 1 || got[0].Kind != want {
			t.Errorf("%q: got %q, want only %s", volatile, words(got), want)
		}
	}
}

func TestRestoreInPlaceThatWouldLoseTheLedgerIsRefused(t *testing.T) {
	for _, c := range []struct {
		node, volatile string
		staged         bool
		want           plan.StepKind
	}{{"0 vtP", "why", false, plan.StepFail}, {"0 vtP", "why", true, plan.StepFail}, {"0 vtP", "", true, plan.StepSetAside}, {"0 vtd", "why", true, plan.StepSetAside}} {
		o := provisiontest.Scene(c.node)
		o.Nodes[0].Volatile, o.Restoring, o.Staged = c.volatile, true, c.staged
		if got := plan.Next(model.Desired{NodeCount: 1}, o); len(got) == 0 || got[0].Kind != c.want {
			t.Errorf("%+v: got %q", c, words(got))
		}
	}
}
