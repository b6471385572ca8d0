package alerts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/telemetry"
	"synod/internal/node/nodewire/headroom"
)

const (
	// clearAfter is how long a rule must not hold before its alert ends.
	clearAfter = time.Minute
	// pastMax is the number of ended alerts that are kept.
	pastMax = 200
	// forgetAfter is how long a network must be missing before its settings are removed. A list can lack a
	// network that could not be read.
	forgetAfter = time.Hour
)

// Options configure Alerts.
type Options struct {
	Document model.Document // stores the State
	Notify   func(notify.Notification) error
	// OutcomeOf says what has become of a notification. Without it, that is not known.
	OutcomeOf func(id string) notify.Outcome
	// Latest returns the measurements of a network in the last minute, as series of one value.
	Latest func(n model.Network, now time.Time) (model.Measurements, error)
	// Portal is the address of the portal, for links; "" without one.
	Portal string
	Log    *slog.Logger
}

// Alerts follows the rules. Several goroutines may use it.
type Alerts struct {
	o Options

	mu      sync.Mutex
	state   State                // guarded by mu
	unsaved bool                 // guarded by mu: the document lacks changes of state
	pending map[string]time.Time // guarded by mu: since when a rule holds, by key
	holds   map[string]time.Time // guarded by mu: when the rule of an alert held last, by key
	missing map[string]time.Time // guarded by mu: since when networks with settings are gone, by instance

	// Guarded by mu: the pending outages on which keepers have worked, by key. The time is when
	// another fault followed the recovery, or zero.
	withKeepers map[string]time.Time
}

// State is what Alerts stores.
type State struct {
	Settings []Setting `json:"settings,omitempty"`
	Silences []Silence `json:"silences,omitempty"`
	Active   []Alert   `json:"active,omitempty"`
	Past     []Alert   `json:"past,omitempty"` // newest first
}

// Alert is a rule that holds, or held, for a network.
type Alert struct {
	Rule     string    `json:"rule"`
	Network  string    `json:"network"`
	Instance string    `json:"instance"` // see model.Network.Instance
	Title    string    `json:"title"`
	Text     string    `json:"text,omitempty"`
	Severity string    `json:"severity"`
	BeganAt  time.Time `json:"beganAt"`
	EndedAt  time.Time `json:"endedAt,omitzero"`
	// Attached says that others run the network's nodes, so that the rule's advice does not fit.
	Attached bool `json:"attached,omitempty"`
	// Told is stored once the notifier has the begin. In a View, it also needs a receiver that has accepted it.
	Told bool `json:"told"`
	// Delivery is set only in a View. It is a notify.Outcome, or silenced.
	Delivery notify.Outcome `json:"delivery,omitempty" enum:"delivered,waiting,failed,noReceiver,unknown,silenced"`
}

func keyOf(rule, instance string) string { return rule + " " + instance }

func (a *Alert) key() string { return keyOf(a.Rule, a.Instance) }

// New loads the stored settings and alerts.
func New(ctx context.Context, o Options) (*Alerts, error) {
	a := &Alerts{o: o, pending: map[string]time.Time{}, holds: map[string]time.Time{}, withKeepers: map[string]time.Time{}}
	if err := o.Document.Load(ctx, &a.state); err != nil {
		return nil, err
	}
	return a, nil
}

// finding is what a rule says about a network.
type finding struct {
	holds, known bool
	since        time.Time // when it began to hold, if that is known
	severity     string
	text         string
	outage       string // describes the outage that has taken the fault's place, or is ""
}

// Check applies the rules to all networks, and notifies people of alerts that begin or end.
func (a *Alerts) Check(ctx context.Context, networks []model.Network, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	changed, seen := a.forget(networks, now), map[string]bool{}
	for _, n := range networks {
		if !n.EverServed() || n.Desired.Deleted {
			continue
		}
		latest, err := a.o.Latest(n, now)
		if err != nil {
			latest = model.Measurements{} // the recorder logs the reason
		}
		for _, r := range telemetry.Rules {
			if r.Condition == "" && r.Measure == "" {
				continue
			}
			seen[keyOf(r.Name, n.Instance())] = true
			setting := a.settingOf(r, n.Instance())
			f := look(r, setting.Above, n, latest)
			changed = a.follow(r, setting, n, f, now) || changed
		}
	}
	for i := 0; i < len(a.state.Active); i++ {
		if one := a.state.Active[i]; !seen[one.key()] { // the network was deleted
			a.end(i, now, "")
			i, changed = i-1, true
		}
	}
	for _, times := range []map[string]time.Time{a.pending, a.holds} {
		maps.DeleteFunc(times, func(key string, _ time.Time) bool { return !seen[key] })
	}
	maps.DeleteFunc(a.withKeepers, func(key string, _ time.Time) bool { return a.pending[key].IsZero() })
	changed = a.tell(ctx, now) || changed
	if changed || a.unsaved {
		err := a.o.Document.Save(a.state)
		if err != nil && !a.unsaved {
			a.o.Log.WarnContext(ctx, "failed to store alerts; retrying", "err", err.Error())
		}
		a.unsaved = err != nil
	}
}

// look applies a rule to a network.
func look(r telemetry.Rule, above float64, n model.Network, latest model.Measurements) finding {
	if r.Condition != "" {
		c := n.Condition(r.Condition)
		if c.Reason == model.ReasonNotAvailable {
			available := n.Condition(model.ConditionAvailable)
			return finding{known: available.Reason != model.ReasonNoPrimary, outage: available.Message} // an election decides nothing
		}
		// A fault has not ended just because the nodes no longer respond.
		unseen := c.Reason == model.ReasonNotSeen && n.Status.RunningState != model.RunningPaused
		return finding{holds: c.NeedsAction(), known: c.NeedsAction() || !unseen, since: c.Since, severity: c.Severity, text: c.Message}
	}
	if n.Status.RunningState == model.RunningPaused {
		return finding{known: true}
	}
	last := func(s model.Series) float64 {
		if len(s) == 0 {
			return math.NaN()
		}
		return s[len(s)-1]
	}
	var value float64
	text := ""
	switch r.Measure {
	case telemetry.MeasureErrors:
		if value = last(latest.Requests); value > 0 {
			value = (last(latest.Refused) + last(latest.Failed)) / value
		}
		text = fmt.Sprintf("%.1f %% of the requests failed in the last minute. The limit is %.4g %%.", value*100, above*100)
	case telemetry.MeasureLatency:
		if value = last(latest.Latency99); last(latest.Requests) == 0 {
			value = 0
		}
		text = fmt.Sprintf("1 %% of the requests took more than %.0f ms in the last minute. The limit is %.4g ms.", value, above)
	case telemetry.MeasureDisk:
		value = last(latest.DiskUsed)
		text = fmt.Sprintf("%.1f %% of the disk are in use. The limit is %.4g %%.", value*100, above*100)
		low := n.Condition(model.ConditionDiskLow)
		if low.Message != "" {
			text += " Health says: " + low.Message + "."
		}
		if low.Reason == headroom.ReasonFillsSoon {
			return finding{holds: true, known: true, severity: r.Severity, text: text}
		}
	}
	return finding{holds: value > above, known: !math.IsNaN(value), severity: r.Severity, text: text}
}

// lastHeld returns when the rule of an active alert has ceased to hold, or now if that is unknown. A condition
// remembers it. Otherwise each restart would put the alert's end off.
func (f finding) lastHeld(active Alert, now time.Time) time.Time {
	if f.since.After(active.BeganAt) && f.since.Before(now) {
		return f.since
	}
	return now
}

// follow begins or ends the alert of a rule. It reports whether the state has changed.
func (a *Alerts) follow(r telemetry.Rule, setting Setting, n model.Network, f finding, now time.Time) bool {
	key := keyOf(r.Name, n.Instance())
	i := slices.IndexFunc(a.state.Active, func(one Alert) bool { return one.key() == key })
	if setting.Off {
		f = finding{known: true}
	}
	if !f.known {
		return false
	}
	if !f.holds {
		delete(a.pending, key)
		if i < 0 {
			return false
		}
		if a.holds[key].IsZero() { // after a restart
			a.holds[key] = f.lastHeld(a.state.Active[i], now)
		}
		if !setting.Off && f.outage == "" && now.Sub(a.holds[key]).Abs() < clearAfter {
			return false
		}
		a.end(i, now, f.outage)
		return true
	}
	a.holds[key] = now
	if i >= 0 {
		a.state.Active[i].Text = f.text // it is stored with the next change
		return false
	}
	since, known := a.pending[key]
	if !known || since.After(now) { // the clock may have been set back
		since = now
		if !f.since.IsZero() && f.since.Before(now) {
			since = f.since
		}
		a.pending[key] = since
	}
	delay := a.delayOf(r, setting, n)
	if now.Sub(since) < delay {
		return false
	}
	a.state.Active = append(a.state.Active, Alert{
		Rule: r.Name, Network: n.ID.Name, Instance: n.Instance(), Severity: f.severity, BeganAt: since.UTC(), Text: f.text,
		Title: strings.ReplaceAll(r.Title, "{network}", n.ID.Name), Attached: n.IsAttached(),
	})
	return true
}

// end moves an alert to the past, and notifies people if they know of it. If an outage has taken its place, the
// end must not read as good news: the alert about that outage may come minutes later.
func (a *Alerts) end(i int, now time.Time, outage string) {
	one := a.state.Active[i]
	one.EndedAt = now.UTC()
	a.state.Active = slices.Delete(a.state.Active, i, i+1)
	a.state.Past = append([]Alert{one}, a.state.Past[:min(len(a.state.Past), pastMax-1)]...)
	delete(a.holds, one.key())
	if outage != "" {
		one.Title += ". It is worse now: " + one.Network + " is not available"
		outage = " Now " + outage + "."
	}
	if one.Told {
		a.send(one, notify.Ended, now, outage)
	}
}

// tell notifies people of alerts of which they do not know yet.
func (a *Alerts) tell(_ context.Context, now time.Time) (changed bool) {
	for i := range a.state.Active {
		one := &a.state.Active[i]
		if one.Told || a.silenced(one, now) {
			continue
		}
		one.Told = a.send(*one, notify.Began, now, "")
		changed = changed || one.Told
	}
	return changed
}

// send reports whether the notifier has taken the message. remark ends its text.
func (a *Alerts) send(one Alert, state string, now time.Time, remark string) bool {
	text := one.Text
	if i := slices.IndexFunc(telemetry.Rules, func(r telemetry.Rule) bool { return r.Name == one.Rule }); i >= 0 && state == notify.Began {
		advice := telemetry.Rules[i].Advice
		if one.Attached {
			advice = "For the present state, run: synod network health {network}"
		}
		text = strings.TrimSpace(text + "\n\n" + strings.ReplaceAll(advice, "{network}", one.Network))
	}
	if state == notify.Ended && one.EndedAt.Before(one.BeganAt) {
		text = "Its duration is unknown, because the clock was set back."
	} else if state == notify.Ended {
		text = "It lasted " + one.EndedAt.Sub(one.BeganAt).Round(time.Second).String() + "."
	}
	link := ""
	if a.o.Portal != "" {
		link = strings.TrimSuffix(a.o.Portal, "/") + "/networks/" + one.Network + pages[one.Rule]
	}
	if one.Attached { // it has no page of incidents
		link = strings.TrimSuffix(link, pages[one.Rule])
	}
	err := a.o.Notify(notify.Notification{
		ID: one.notificationID(), State: state, Kind: notify.KindAlert,
		At: now.UTC(), Severity: one.Severity, Network: one.Network, Title: one.Title, Text: text + remark, Link: link,
	})
	if err != nil && !errors.Is(err, notify.ErrNotStored) {
		a.o.Log.Warn("failed to notify of an alert; retrying", "alert", one.Title, "err", err.Error())
		return false
	}
	return true
}

// pages are the portal's pages about a rule.
var pages = map[string]string{
	"SynodNetworkUnavailable": "/incidents", "SynodQuorumAtRisk": "/incidents", "SynodNetworkDegraded": "/incidents",
	"SynodRequestErrors": "/metrics", "SynodSlowRequests": "/metrics", "SynodDiskNearlyFull": "/metrics", "SynodBackupOverdue": "/backups",
	"SynodStoreFull": "/metrics", "SynodMemoryNearlyFull": "/metrics",
}
