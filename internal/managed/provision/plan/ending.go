package plan

import (
	"slices"

	"synod/internal/managed/model"
)

// Ending describes the most urgent of the credentials that end soon. It is zero if there is none.
type Ending struct{ Reason, Message string }

// endingConditions returns ConditionCredentialsEnding if it holds, and otherwise old without it. Between two
// reads it stays as it is, unless the network is paused.
func endingConditions(old []model.Condition, d model.Desired, o Observed) (all, kept []model.Condition) {
	if o.Ending == nil && d.RunningState != model.RunningPaused {
		return nil, old
	}
	if o.Ending == nil || o.Ending.Reason == "" {
		return nil, slices.DeleteFunc(slices.Clone(old), func(c model.Condition) bool { return c.Type == model.ConditionCredentialsEnding })
	}
	return []model.Condition{{Type: model.ConditionCredentialsEnding, Status: "True", Reason: o.Ending.Reason, Message: o.Ending.Message}}, old
}
