package provision

import (
	"context"
	"maps"
	"slices"
	"time"

	"synod/internal/base/backoff"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/plan"
)

// stalledAfter is how long a step may fail before the status says so. Elections and restarts cause shorter failures.
const stalledAfter = 20 * time.Second

// lookStep stands for the observation, which can fail like a step.
var lookStep = plan.Step{Kind: plan.StepWait, Ordinal: -1, Reason: "Look"}

// failure describes the attempts of a step that has failed each time.
type failure struct {
	step        plan.Step
	cause       string // of the last attempt
	attempts    int
	since, last time.Time
}

// failingSteps are the steps of the present plan whose last attempt has failed, by their names.
type failingSteps map[string]failure

// add records a failed attempt that began at a time.
func (all failingSteps) add(s plan.Step, err error, began time.Time) {
	f, known := all[s.Name()]
	if !known {
		f.since = began
	}
	f.step = s
	f.cause = err.Error()
	f.attempts++
	f.last = time.Now()
	all[s.Name()] = f
}

// keepOnly forgets the steps that the network no longer needs.
func (all failingSteps) keepOnly(planned []plan.Step) {
	maps.DeleteFunc(all, func(name string, _ failure) bool {
		return !slices.ContainsFunc(planned, func(s plan.Step) bool { return s.Name() == name })
	})
}

// isPausing reports whether the pause after a step's last failure still lasts.
func (all failingSteps) isPausing(s plan.Step) bool {
	f, known := all[s.Name()]
	return known && time.Since(f.last) < backoff.Pause(f.attempts-1, backoffMin, backoffMax)
}

// stall returns the step that has failed for the longest time, or nil if none has failed for stalledAfter.
func (all failingSteps) stall() *plan.Stall {
	if len(all) == 0 {
		return nil
	}
	f := slices.MinFunc(slices.Collect(maps.Values(all)), func(a, b failure) int { return a.since.Compare(b.since) })
	if time.Since(f.since) < stalledAfter {
		return nil
	}
	return &plan.Stall{Step: f.step, Cause: driver.ShortLine(f.cause)}
}

// reportFailedLook stores why the network cannot be observed. The rest of the status stays as old as it is.
func (w *worker) reportFailedLook(ctx context.Context) {
	stall := w.failing.stall()
	if stall == nil || stall.Condition().Message == w.net.Condition(model.ConditionStalled).Message {
		return
	}
	w.net.Status.Conditions = plan.WithStall(w.net.Status.Conditions, stall, w.m.o.Now())
	err := w.putStatusUnlessStale(ctx)
	if err != nil {
		w.logError(ctx, "failed to store network status", err)
	}
}
