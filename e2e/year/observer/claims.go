package observer

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// The documentation states these times. A claim may lag behind the truth by that much.
const (
	statusMaxAge   = 30 * time.Second // docs/reference/managed-networks.md
	measureEvery   = 10 * time.Second // of metrics and alert rules: docs/operate/monitoring.md
	alertEndsAfter = time.Minute      // docs/operate/monitoring.md
	lagMax         = statusMaxAge + measureEvery
)

// Rules has the alert rules that the observer follows, by their conditions. The server must be set to fire them
// without delay.
var Rules = map[string]string{
	"Available":         "SynodNetworkUnavailable",
	"Degraded":          "SynodNetworkDegraded",
	"BackupRecent":      "SynodBackupOverdue",
	"LedgerWhole":       "SynodLedgerDamaged",
	"WaitingForMembers": "SynodWaitingForMembers",
	"SurvivesReboot":    "SynodRebootNeedsPeople",
}

// evidence is what the observer has seen and was told, oldest first.
type evidence struct {
	probes        []probe
	statuses      []Status
	notifications []notification
	wrongClocks   []period
}

type notification struct {
	ID, State string
	received  time.Time
}

// period is a time in which all writes succeeded, or all failed.
type period struct {
	from, to time.Time
	served   bool
}

// periods returns the periods since a time. While nobody writes, the observer knows nothing.
func (e evidence) periods(since time.Time) (all []period) {
	for _, p := range e.probes {
		served, current := p.err == nil, last(all)
		switch {
		case p.began.Before(since):
		case current.served == served && p.began.Sub(current.to) < probeTimeout:
			all[len(all)-1].to = p.ended
		default:
			all = append(all, period{from: p.began, to: p.ended, served: served})
		}
	}
	return all
}

// checkHealth finds a time in which the condition Available has contradicted the writes for too long.
func (e evidence) checkHealth(since time.Time) error {
	for _, p := range e.periods(since) {
		agreedAt := p.from
		for _, s := range e.statuses {
			available := s.Condition("Available").Status
			switch {
			case s.At.Before(p.from), s.At.After(p.to):
			case s.Err != nil, (available == "True") == p.served:
				agreedAt = s.At
			case !p.served && e.clockWasWrong(s.At):
				// The server cannot know that it and its clients refuse each other's certificates.
				agreedAt = s.At
			case s.At.Sub(agreedAt) > lagMax:
				return fmt.Errorf("Available was %s from %s to %s; writes succeeded: %t", available, clock(agreedAt), clock(s.At), p.served) //nolint:staticcheck // a name
			}
		}
	}
	return nil
}

func (e evidence) clockWasWrong(at time.Time) bool {
	return slices.ContainsFunc(e.wrongClocks, func(wrong period) bool { return at.After(wrong.from) && at.Before(wrong.to) })
}

// firing reports whether the last notification of a rule between two times said that its alert began.
func (e evidence) firing(rule string, since, at time.Time) bool {
	for _, n := range slices.Backward(e.notifications) {
		if strings.HasPrefix(n.ID, rule+"-") && n.received.After(since) && !n.received.After(at) {
			return n.State == "began"
		}
	}
	return false
}

// checkAlerts finds a lasting fault without an alert, and a lasting alert without a fault.
func (e evidence) checkAlerts(since time.Time) error {
	for condition, rule := range Rules {
		var toldOrWell, silentOrIll time.Time
		for _, s := range e.statuses {
			if s.At.Before(since) {
				continue
			}
			c, firing := s.Condition(condition), e.firing(rule, since, s.At)
			// Nobody is called while keepers bring the service back (docs/operate/monitoring.md#get-alerts).
			recovers := c.Reason == "ServiceRecovering" || c.Reason == "ServiceWaitingForRecoveryShares"
			keepersAct := condition == "Available" && recovers && s.Waiting.For != "" && !s.Waiting.People
			if toldOrWell.IsZero() || firing || !c.NeedsAction() || keepersAct {
				toldOrWell = s.At
			}
			if silentOrIll.IsZero() || !firing || c.NeedsAction() || c.Status == "Unknown" || s.Err != nil {
				silentOrIll = s.At
			}
			if s.At.Sub(toldOrWell) > lagMax {
				return fmt.Errorf("%s was %s from %s to %s, without the alert %s", condition, c.Status, clock(toldOrWell), clock(s.At), rule)
			}
			if s.At.Sub(silentOrIll) > alertEndsAfter+lagMax {
				return fmt.Errorf("the alert %s was firing from %s to %s, without a fault", rule, clock(silentOrIll), clock(s.At))
			}
		}
	}
	return nil
}

// CheckClaims compares health and alerts with the evidence. since is when this server took the network on.
func (o *Observer) CheckClaims(since time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return cmp.Or(o.evidence.checkHealth(since), o.evidence.checkAlerts(since))
}

// Reports returns nil if a condition calls for a person, and the webhook has heard of it since a time.
func (o *Observer) Reports(condition string, since time.Time) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	c := last(o.evidence.statuses).Condition(condition)
	if !c.NeedsAction() {
		return fmt.Errorf("%s is %s", condition, cmp.Or(c.Status, "missing"))
	}
	if !o.evidence.firing(Rules[condition], since, time.Now()) {
		return fmt.Errorf("%s is %s, without the alert %s", condition, c.Status, Rules[condition])
	}
	return nil
}

// ReportsOrHangs is Reports for a frozen file system, on which the API may be unable to read its store.
func (o *Observer) ReportsOrHangs(condition string, since time.Time) error {
	err := o.Reports(condition, since)
	o.mu.Lock()
	defer o.mu.Unlock()
	if last(o.evidence.statuses).Err != nil && o.evidence.firing(Rules[condition], since, time.Now()) {
		return nil
	}
	return err
}

// ServerIsAhead returns nil if the server's clock is ahead by about that much.
func (o *Observer) ServerIsAhead(ctx context.Context, want time.Duration) error {
	_, header, err := Send(ctx, o.plain, http.MethodGet, o.config.Network, "", nil)
	if header == nil { // a refusal has a date too
		return err
	}
	date, err := http.ParseTime(header.Get("Date"))
	if err == nil && (time.Until(date)-want).Abs() > time.Minute {
		return fmt.Errorf("the server's clock shows %v, and is not ahead by %v", date, want)
	}
	return err
}

// ClockWasWrong notes that the server's clock was wrong from a time until now.
func (o *Observer) ClockWasWrong(from time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.evidence.wrongClocks = append(o.evidence.wrongClocks, period{from: from, to: time.Now()})
}

// availability is how the server divides a time.
type availability struct{ ServedSeconds, DownSeconds, UnknownSeconds float64 }

// CheckAvailability compares the server's figures for the time since from with the writes of that time.
func (o *Observer) CheckAvailability(ctx context.Context, from time.Time) error {
	var metrics struct{ Availability availability }
	to := time.Now()
	if err := o.askServer(ctx, "/metrics/history", fmt.Sprint("&from=", from.Unix()), &metrics); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.evidence.checkAvailability(metrics.Availability, from, to)
}

func (e evidence) checkAvailability(a availability, from, to time.Time) error {
	least := map[bool]float64{} // seconds, by whether writes succeeded
	for _, p := range e.periods(from) {
		least[p.served] += max(p.to.Sub(p.from)-lagMax, 0).Seconds()
	}
	// The server cannot place what it has measured under a wrong clock, so it may call that time unknown.
	for _, wrong := range e.wrongClocks {
		if wrong.to.After(from) {
			least[true] -= wrong.to.Sub(wrong.from).Seconds()
		}
	}
	lost := a.DownSeconds + a.UnknownSeconds
	// A measurement at each end of the time may be missing.
	whole := (to.Sub(from) - 2*measureEvery).Seconds()
	if a.ServedSeconds < least[true] || lost < least[false] || a.ServedSeconds+lost < whole {
		return fmt.Errorf("the availability from %s to %s is %+v, want at least %.0f s served, %.0f s not served, and %.0f s in all",
			clock(from), clock(to), a, least[true], least[false], whole)
	}
	return nil
}
