package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/client"
)

// causeUnsigned begins the cause of an alert about a key without a succession. The key's fingerprint follows.
const causeUnsigned = "unsigned "

// trustFileReasons are the refusals that raiseForTrustFile handles.
var trustFileReasons = []string{client.ReasonNoSuccession, client.ReasonFloor, client.ReasonNotOpen, client.ReasonBehind}

// raiseForTrustFile raises the alert for a refusal. A recovery that is not open yet, or a node that is behind, only
// makes polls fail: both pass by themselves, or end in the alert kindUnproven.
func (r *record) raiseForTrustFile(url string, refusal *client.IdentityError) {
	switch refusal.Reason {
	case client.ReasonNoSuccession:
		r.raise(kindIdentity, causeUnsigned+fingerprintOf(refusal.Certificate), "%s: %s. This alert clears when the members have signed the new key", url, refusal.Message)
	case client.ReasonFloor:
		r.raise(kindRollback, "", "%s: %s", url, refusal.Message)
	}
}

// LacksFloor reports whether a node was refused because it does not prove the floor of the trust file.
func LacksFloor(err error) bool {
	refusal, ok := errors.AsType[*client.IdentityError](err)
	return ok && (refusal.Reason == client.ReasonFloor || refusal.Reason == client.ReasonBehind)
}

// explainFloor returns the *client.HistoryError behind a refusal about the floor, if there is one, and otherwise err.
//
// A client stops at the floor, before it compares the monitor's own root. But only that comparison tells a rollback
// from a slow node, and gives the evidence of a fork. So this asks again with the known key alone.
func (m *Monitor) explainFloor(ctx context.Context, url string, known *client.State, err error) error {
	if !LacksFloor(err) {
		return err
	}
	node, broken := client.Connect(ctx, url, append(m.clientOptions(), client.WithState(*known))...)
	if broken == nil {
		node.Close()
	}
	if errors.As(broken, new(*client.HistoryError)) {
		return broken
	}
	return err
}

// noteRecovery is called with a verified state that extends the known one, and may have another key.
func (m *Monitor) noteRecovery(state *State, verified *client.State) {
	was, is, upTo := Fingerprint(state.Verified), Fingerprint(verified), state.Verified.Root.TxID
	switch {
	case was == is:
	case !m.byMembers:
		state.raise(kindIdentity, is, "the service was recovered, as your pin or policy allows, and has kept all transactions up to %s: its fingerprint was %s, and is now %s. %s",
			upTo, was, is, askMembers)
	default:
		m.succession = fmt.Sprintf("the service was recovered, as your trust file allows, and has kept all transactions up to %s: its fingerprint was %s, and is now %s", upTo, was, is)
		state.withdraw(append([]string{is}, verified.Previous...))
	}
}

// withdraw removes the alerts that a succession answers: those about these keys, and that about the present outage.
func (r *record) withdraw(signed []string) {
	r.Alerts = slices.DeleteFunc(r.Alerts, func(a Alert) bool {
		if a.Kind == kindUnproven {
			return !r.Failing.IsZero() && !a.At.Before(r.Failing.Truncate(time.Second))
		}
		key, unsigned := strings.CutPrefix(a.Cause, causeUnsigned)
		return a.Kind == kindIdentity && unsigned && slices.Contains(signed, key)
	})
}
