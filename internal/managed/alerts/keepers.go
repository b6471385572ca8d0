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
	faultBegan, withKeepers := a.withKeepers[key]
	keepersWork := n.Status.Waiting.ForKeepers()
	keepersHaveWorked := withKeepers && !n.Status.Waiting.ForPeople() && !n.Stale()
	if !keepersWork && !keepersHaveWorked {
		delete(a.withKeepers, key)
		return delay
	}
	longest := max(delay, model.KeepersTime)
	obstacle, isHindered := n.RecoveryObstacle()
	if !isHindered {
		a.withKeepers[key] = time.Time{}
		return longest
	}
	// Keepers cannot end another fault, such as a full disk, so it gets only the usual time from its own beginning.
	// It can begin while they work, or follow the opening so closely that no check has seen the network available.
	if faultBegan.IsZero() {
		faultBegan = obstacle.Since // is kept, because Since starts again with each new reason
		a.withKeepers[key] = faultBegan
	}
	return min(longest, max(faultBegan.Sub(a.pending[key]), 0)+delay)
}
