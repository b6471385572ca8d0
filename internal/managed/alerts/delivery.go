package alerts

import (
	"fmt"

	"synod/internal/managed/notify"
)

// Silenced is the Delivery of an alert that a silence has kept from the notifier.
const Silenced notify.Outcome = "silenced"

func (a *Alert) notificationID() string {
	return fmt.Sprintf("%s-%s-%d", a.Rule, a.Instance, a.BeganAt.Unix())
}

// withDelivery returns a stored alert as a View has it.
func (a *Alerts) withDelivery(one Alert) Alert {
	switch {
	case !one.Told:
		one.Delivery = Silenced
	case a.o.OutcomeOf == nil:
		one.Delivery = notify.Unknown
	default:
		one.Delivery = a.o.OutcomeOf(one.notificationID())
	}
	one.Told = one.Delivery == notify.Delivered
	return one
}
