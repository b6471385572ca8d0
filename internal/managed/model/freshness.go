package model

import (
	"cmp"
	"slices"
	"time"
)

// StatusMaxAge is how long a status counts as recent. A network is observed every two seconds; the rest
// is for nodes that respond slowly.
const StatusMaxAge = 30 * time.Second

// Reasons of conditions with the status Unknown.
const (
	ReasonStale   = "Stale"   // nobody has observed the network recently
	ReasonNotSeen = "NotSeen" // the network was observed, but its nodes did not tell
)

// Freshness decides whether a status is recent. A store returns the last status, however old it is,
// because the reconciler continues from it. Whoever shows a status to users calls Apply first.
type Freshness struct {
	MaxAge time.Duration
	// NotBefore is the last time at which no process observed the networks, if that is known. An earlier
	// status does not count, because the nodes may have ended together with the observer.
	NotBefore time.Time
}

// Apply returns a recent status unchanged. In any other, the running state, the conditions and the
// health of the nodes are Unknown.
func (f Freshness) Apply(s Status, now time.Time) Status {
	switch {
	case s.CreationFailed(), len(s.Conditions) == 0:
		return s // there is nothing to observe, or nothing is claimed yet
	case s.ObservedAt.Before(f.NotBefore):
		return s.unknownSince(f.NotBefore)
	case s.ObservedAt.IsZero(), s.ObservedAt.Sub(now) > f.MaxAge: // by an earlier release, or the clock was set back
		return s.unknownSince(now)
	case now.Sub(s.ObservedAt) > f.MaxAge:
		return s.unknownSince(s.ObservedAt.Add(f.MaxAge))
	}
	return s
}

// unknownSince returns a copy of the status that claims nothing about the present.
func (s Status) unknownSince(since time.Time) Status {
	why := "not observed recently"
	if !s.ObservedAt.IsZero() {
		why = "not observed since " + s.ObservedAt.UTC().Format(time.RFC3339)
	}
	s.RunningState = RunningUnknown
	s.Reboot, s.Waiting = nil, nil
	s.Nodes = slices.Clone(s.Nodes)
	for i := range s.Nodes {
		s.Nodes[i].Health, s.Nodes[i].Reason = HealthUnknown, why
	}
	s.Conditions = slices.Clone(s.Conditions)
	for i, last := range s.Conditions {
		c := Condition{Type: last.Type, Status: "Unknown", Reason: ReasonStale, Since: since.UTC()}
		c.Rate(s.ProvisioningState)
		switch {
		case last.NeedsAction(): // a fault and its alert must not end because nobody looks
			c.Severity = last.Severity
			c.Message = why + "; it was " + last.Status + ": " + cmp.Or(last.Message, last.Reason)
		case c.Type == ConditionAvailable:
			c.Message = "the state of the network is unknown: " + why + "; see the log of the server or the Kubernetes operator"
		}
		s.Conditions[i] = c
	}
	return s
}

// CreationFailed reports whether the creation of the network failed or was canceled.
func (s Status) CreationFailed() bool {
	return s.MadeAt.IsZero() && (s.ProvisioningState == StateFailed || s.ProvisioningState == StateCanceled)
}

// Stale reports whether Freshness.Apply has found that the status of the network is not recent.
func (n Network) Stale() bool { return n.Condition(ConditionAvailable).Reason == ReasonStale }
