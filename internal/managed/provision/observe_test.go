package provision

import (
	"testing"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/plan"
	"synod/internal/managed/provision/provisiontest"
)

func TestStepsSayOnceWhyANodeDoesNotRespond(t *testing.T) {
	w := newIdle(t, nil).alone(wanted(), &model.Operation{Kind: model.KindCreate})
	drv := &fakeDriver{}
	w.m.o.Driver = drv
	o := provisiontest.Scene("0 o")
	provisiontest.Unknown(true)(&o)
	o.Nodes[0].LastError, w.seen = "connection refused", &o
	for range 2 {
		steps := plan.Next(w.net.Desired, o)
		w.explain(t.Context(), steps)
		if want := "no response for 1m0s; last error: connection refused; its log is empty"; len(steps) != 1 || steps[0].Message != want {
			t.Errorf("got %+v, want one step with the message %q", steps, want)
		}
	}
	if drv.explained != 1 {
		t.Errorf("the driver was asked %d times, want once: each time is an event", drv.explained)
	}
}
