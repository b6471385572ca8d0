package provision

import (
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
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
