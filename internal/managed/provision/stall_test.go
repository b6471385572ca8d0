package provision

import (
	"errors"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
)

// replacing returns a worker that replaces the running node 0, with a driver that refuses to mark it.
func replacing(t *testing.T) (*managed, *worker) {
	t.Helper()
	m := newIdle(t, nil)
	n := stuck(t, m.store, wanted())
	op := &model.Operation{Kind: model.KindReplace, Input: []byte(`{"ordinal":0}`)}
	testkit.Must(m.store.PutDesired(t.Context(), n, model.Precondition{}, op))
	m.driver.refuses = errors.New("a webhook refuses")
	return m, m.workerOn(driver.Node{Kind: driver.KindJoin, NodeID: "id0", Alive: true, StartedAt: time.Now()})
}

func TestFailingStepHoldsBackNoOtherStep(t *testing.T) {
	t.Parallel()
	_, w := replacing(t)
	last := ""
	for round := 0; round < 20 && !strings.HasPrefix(last, model.StepWaitPrefix); round++ {
		w.runRound(t.Context())
		last = w.op.Steps[len(w.op.Steps)-1].Name
	}
	if !strings.HasPrefix(last, model.StepWaitPrefix) {
		t.Errorf("got %s as the last step, want the wait that the plan has after the mark", last)
	}
	if got := w.op.Steps[0].Status; got != model.OperationFailed {
		t.Errorf("got the mark as %s, want %s", got, model.OperationFailed)
	}
}

func TestReplacementIsCanceledAlthoughTheDriverFails(t *testing.T) {
	t.Parallel()
	m, w := replacing(t)
	op := w.op
	testkit.NoError(t, w.cancel(t.Context()))
	if got := m.ended(op).Error.Message; !strings.Contains(got, "a webhook refuses") {
		t.Errorf("got %q, want the driver's error", got)
	}
}

func TestStallNamesItsCauseUntilTheStepSucceeds(t *testing.T) {
	t.Parallel()
	m := newIdle(t, nil)
	m.put(model.KindCreate, wanted())
	m.driver.refuses, m.driver.alive = errors.New("exceeded quota"), true
	w := m.workerOn()
	stalled := func() string {
		w.runRound(t.Context())
		return testkit.Must(m.store.Network(t.Context(), testID)).Condition(model.ConditionStalled).Message
	}
	if got := stalled(); got != "" {
		t.Errorf("after one failure: got %q, want no stall", got)
	}
	for name, f := range w.failing {
		f.since = f.since.Add(-stalledAfter)
		w.failing[name] = f
	}
	if got := stalled(); !strings.Contains(got, "exceeded quota") {
		t.Errorf("got %q, want the driver's error", got)
	}
	m.driver.refuses = nil
	stalled() // this round starts the node
	if got := stalled(); got != "" {
		t.Errorf("after the start: got %q, want no stall", got)
	}
}
