package alerts

import (
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// delayOf returns how long a rule, which holds now, must have held before its alert begins. An outage on which
// keepers work needs nobody, but their deliberate wait alone outlasts the rule's time. So it gets longer, also
// for the nodes' work after the last share.
func (a *Alerts) delayOf(r telemetry.Rule, setting Setting, n model.Network) time.Duration {
	delay := time.Duration(setting.ForSeconds) * time.Second
	if r.Condition != model.ConditionAvailable {
		return delay
	}
	key := keyOf(r.Name, n.Instance())
	switch {
	case n.Status.Waiting.ForKeepers():
		a.withKeepers[key] = true
	case n.Status.Waiting.ForPeople(), n.Stale():
		delete(a.withKeepers, key)
	}
	if a.withKeepers[key] {
		return max(delay, model.KeepersTime)
	}
	return delay
}
