package plan

import (
	"fmt"
	"slices"
	"time"

	"synod/internal/managed/model"
)

// Stall is a step that keeps failing, and the error of its last attempt.
type Stall struct {
	Step  Step
	Cause string
}

// Condition returns model.ConditionStalled.
func (s *Stall) Condition() model.Condition {
	c := model.Condition{Type: model.ConditionStalled, Status: "True", Reason: string(s.Step.Kind)}
	c.Message = fmt.Sprintf("the step %s keeps failing: %s", s.Step.Name(), s.Cause)
	switch {
	case s.Step.Kind == StepWait:
		c.Reason = model.ReasonNotSeen
		c.Message = "the network cannot be observed: " + s.Cause
	case s.Step.Reason == model.ReasonReleaseTooOld:
		c.Reason = s.Step.Reason
		c.Message = s.Cause
	}
	return c
}

// WithStall returns the conditions with model.ConditionStalled, or without it if the stall is nil.
func WithStall(conditions []model.Condition, s *Stall, now time.Time) []model.Condition {
	isStalled := func(c model.Condition) bool { return c.Type == model.ConditionStalled }
	others := slices.DeleteFunc(slices.Clone(conditions), isStalled)
	if s == nil {
		return others
	}
	c := s.Condition()
	c.Since = now.UTC()
	if i := slices.IndexFunc(conditions, isStalled); i >= 0 {
		c.Since = conditions[i].Since
	}
	return append(others, c)
}
