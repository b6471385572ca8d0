package provision

import (
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
	"synod/internal/managed/provision/release"
)

// failsForOnlyCopy returns a worker whose operation has failed, because node 0 must stay.
func failsForOnlyCopy(t *testing.T, op *model.Operation) (*managed, *worker) {
	t.Helper()
	m := newIdle(t, nil)
	n := stuck(t, m.store, wanted())
	if op.Kind == model.KindUpgrade {
		n.Desired.Release = "next"
	}
	testkit.Must(m.store.PutDesired(t.Context(), n, model.Precondition{}, op))
	w := m.workerOn()
	testkit.NoError(t, w.observe(t.Context()))
	w.failStep(t.Context(), plan.Step{Kind: plan.StepFail, Reason: model.CodeOnlyCopy})
	return m, w
}

func TestFailedReplacementOfTheOnlyCopyLeavesNoMark(t *testing.T) {
	t.Parallel()
	op := &model.Operation{Kind: model.KindReplace, Input: []byte(`{"ordinal":0}`)}
	m, _ := failsForOnlyCopy(t, op)
	if got := m.ended(op).Error.Code; got != model.CodeOnlyCopy || !slices.Equal(m.driver.spared, []int{0}) {
		t.Errorf("got %s, and the marks of %v removed, want that of node 0", got, m.driver.spared)
	}
}

func TestUpgradeEndsByItselfOnceTheOnlyCopyHasLeft(t *testing.T) {
	t.Parallel()
	m, _ := failsForOnlyCopy(t, &model.Operation{Kind: model.KindUpgrade})
	// disallows has a restarted server plan for some nodes and a join policy, and reports whether it would narrow that.
	disallows := func(allowed []string, nodes ...string) bool {
		w := m.workerOn()
		testkit.NoError(t, w.observe(t.Context()))
		o := provisiontest.Scene(nodes...)
		o.Upgrading, o.Target, o.TargetCode = w.seen.Upgrading, w.seen.Target, release.Code{release.VirtualHostData: {"n"}}
		o.Service.Allowed = release.Code{release.VirtualHostData: allowed}
		w.seen = &o
		steps := plan.Next(w.net.Desired, o)
		w.reportStatus(t.Context(), steps)
		return slices.ContainsFunc(steps, func(s plan.Step) bool { return s.Kind == plan.StepDisallow })
	}
	both, upgraded := []string{"f", "n"}, []string{"1 Pvtn", "2 vtn", "3 vtn"}
	if disallows(both, "0 vt", "1 Pvtnh", "2 vtnh", "3 vtnh") {
		t.Error("the old release is removed while its node stays")
	}
	if !disallows(both, upgraded...) {
		t.Error("the old release may still join after its node has left")
	}
	disallows([]string{"n"}, upgraded...)
	if disallows(both, upgraded...) {
		t.Error("code is removed that members have allowed after the upgrade")
	}
	if got := testkit.Must(m.store.Network(t.Context(), testID)).Status.Release; got != "next" {
		t.Errorf("got the release %q, want next", got)
	}
}
