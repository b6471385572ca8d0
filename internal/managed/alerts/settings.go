package alerts

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// Setting changes a rule for one network, or for all.
type Setting struct {
	Rule     string `json:"rule"`
	Network  string `json:"network,omitempty"`  // "" for all that have no setting of their own
	Instance string `json:"instance,omitempty"` // of Network: see model.Network.Instance
	Off      bool   `json:"off,omitempty"`
	// Above is the limit of a rule with a measurement, ForSeconds how long the rule must hold.
	Above      float64 `json:"above,omitempty"`
	ForSeconds int     `json:"forSeconds"`
}

// Silence keeps notifications back until a time. Alerts that still hold then are notified.
type Silence struct {
	ID       string    `json:"id"`
	Rule     string    `json:"rule,omitempty"`     // "" for all
	Network  string    `json:"network,omitempty"`  // "" for all
	Instance string    `json:"instance,omitempty"` // of Network: see model.Network.Instance
	Until    time.Time `json:"until"`
	By       string    `json:"by,omitempty"`
}

// RuleView is a rule as pages show it.
type RuleView struct {
	Name     string    `json:"name"`
	Title    string    `json:"title"`
	Measure  string    `json:"measure,omitempty" enum:"errors,latency,disk"`
	Default  Setting   `json:"default"`
	Settings []Setting `json:"settings"`
}

// View is everything that pages show.
type View struct {
	Rules    []RuleView `json:"rules"`
	Active   []Alert    `json:"active"`
	Past     []Alert    `json:"past"`
	Silences []Silence  `json:"silences"`
}

// Limits of settings.
const (
	settingsMax = 1000
	silencesMax = 200
	silenceMax  = 90 * 24 * time.Hour
	forMax      = 7 * 24 * time.Hour
)

func defaultOf(r telemetry.Rule) Setting {
	return Setting{Rule: r.Name, Above: r.Above, ForSeconds: int(r.For / time.Second)}
}

// settingOf returns the setting that holds for a network. The caller holds mu.
func (a *Alerts) settingOf(r telemetry.Rule, instance string) Setting {
	found := defaultOf(r)
	for _, s := range a.state.Settings {
		if s.Rule != r.Name {
			continue
		}
		if s.Instance == instance {
			return s
		}
		if s.Network == "" {
			found = s
		}
	}
	return found
}

// forget removes the settings and silences of deleted networks, and reports whether there were any. The
// caller holds mu.
func (a *Alerts) forget(networks []model.Network, now time.Time) bool {
	exists, missing, removed := map[string]bool{}, map[string]time.Time{}, false
	for _, n := range networks {
		exists[n.Instance()] = true
	}
	gone := func(name, instance string) bool {
		if name == "" || exists[instance] {
			return false
		}
		missing[instance] = cmp.Or(a.missing[instance], now)
		over := now.Sub(missing[instance]) >= forgetAfter
		removed = removed || over
		return over
	}
	a.state.Settings = slices.DeleteFunc(a.state.Settings, func(s Setting) bool { return gone(s.Network, s.Instance) })
	a.state.Silences = slices.DeleteFunc(a.state.Silences, func(s Silence) bool { return gone(s.Network, s.Instance) })
	a.missing = missing
	return removed
}

// silenced reports whether notifications of an alert are kept back. The caller holds mu.
func (a *Alerts) silenced(one *Alert, now time.Time) bool {
	return slices.ContainsFunc(a.state.Silences, func(s Silence) bool {
		return now.Before(s.Until) && (s.Rule == "" || s.Rule == one.Rule) && (s.Network == "" || s.Instance == one.Instance)
	})
}

// View returns the rules and alerts for which allowed returns true.
func (a *Alerts) View(now time.Time, allowed func(instance string) bool) View {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := View{Rules: []RuleView{}, Active: []Alert{}, Past: []Alert{}, Silences: []Silence{}}
	for _, r := range telemetry.Rules {
		if r.Condition == "" && r.Measure == "" {
			continue
		}
		one := RuleView{Name: r.Name, Title: strings.ReplaceAll(r.Title, "{network}", "the network"), Measure: string(r.Measure), Default: defaultOf(r), Settings: []Setting{}}
		for _, s := range a.state.Settings {
			if s.Rule == r.Name && (s.Network == "" || allowed(s.Instance) && a.missing[s.Instance].IsZero()) {
				one.Settings = append(one.Settings, s)
			}
		}
		v.Rules = append(v.Rules, one)
	}
	filter := func(all []Alert, into *[]Alert) {
		for _, one := range all {
			if allowed(one.Instance) {
				*into = append(*into, a.withDelivery(one))
			}
		}
	}
	filter(a.state.Active, &v.Active)
	filter(a.state.Past, &v.Past)
	for _, s := range a.state.Silences {
		if now.Before(s.Until) && (s.Network == "" || allowed(s.Instance) && a.missing[s.Instance].IsZero()) {
			v.Silences = append(v.Silences, s)
		}
	}
	return v
}

// ErrInvalid is the kind of errors about a user's input.
var ErrInvalid = errors.New("invalid alert setting")

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// Set changes a rule. A setting that equals the default removes the present one.
func (a *Alerts) Set(s Setting) error {
	i := slices.IndexFunc(telemetry.Rules, func(r telemetry.Rule) bool { return r.Name == s.Rule && (r.Condition != "" || r.Measure != "") })
	switch {
	case i < 0:
		return invalid("unknown rule %.40q", s.Rule)
	case s.ForSeconds < 0 || s.ForSeconds > int(forMax/time.Second):
		return invalid("a rule must hold for 0 to %d seconds", int(forMax/time.Second))
	case telemetry.Rules[i].Measure == "" && s.Above != 0:
		return invalid("this rule has no limit")
	case telemetry.Rules[i].Measure != "" && !(s.Above > 0 && s.Above < 1e9):
		return invalid("the limit must be above 0")
	}
	return a.change(func(st *State) error {
		st.Settings = slices.DeleteFunc(slices.Clone(st.Settings), func(old Setting) bool { return old.Rule == s.Rule && old.Instance == s.Instance })
		if len(st.Settings) >= settingsMax {
			return invalid("there are already %d", settingsMax)
		}
		if like := defaultOf(telemetry.Rules[i]); s.Network != "" || s != like {
			st.Settings = append(st.Settings, s)
		}
		return nil
	})
}

// Reset removes the setting of a rule for a network, or for all.
func (a *Alerts) Reset(rule, instance string) error {
	return a.change(func(st *State) error {
		before := len(st.Settings)
		st.Settings = slices.DeleteFunc(slices.Clone(st.Settings), func(old Setting) bool { return old.Rule == rule && old.Instance == instance })
		if len(st.Settings) == before {
			return model.ErrNotFound
		}
		return nil
	})
}

// Silence keeps notifications back. It returns the silence with its ID.
func (a *Alerts) Silence(s Silence, now time.Time) (Silence, error) {
	if !s.Until.After(now) || s.Until.Sub(now) > silenceMax {
		return s, invalid("a silence ends in the future, within 90 days")
	}
	if s.Rule != "" && !slices.ContainsFunc(telemetry.Rules, func(r telemetry.Rule) bool { return r.Name == s.Rule }) {
		return s, invalid("unknown rule %.40q", s.Rule)
	}
	s.ID, s.Until = rand.Text(), s.Until.UTC()
	return s, a.change(func(st *State) error {
		st.Silences = slices.DeleteFunc(slices.Clone(st.Silences), func(old Silence) bool { return !now.Before(old.Until) })
		if len(st.Silences) >= silencesMax {
			return invalid("there are already %d silences", silencesMax)
		}
		st.Silences = append(st.Silences, s)
		return nil
	})
}

// SilencedNetwork returns the network of a silence, or "" if it is for all, or does not exist.
func (a *Alerts) SilencedNetwork(id string) (name, instance string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.state.Silences {
		if s.ID == id {
			return s.Network, s.Instance
		}
	}
	return "", ""
}

// EndSilence removes a silence.
func (a *Alerts) EndSilence(id string) error {
	return a.change(func(st *State) error {
		before := len(st.Silences)
		st.Silences = slices.DeleteFunc(slices.Clone(st.Silences), func(old Silence) bool { return old.ID == id })
		if len(st.Silences) == before {
			return model.ErrNotFound
		}
		return nil
	})
}

// change changes and stores the state, or leaves it as it is.
func (a *Alerts) change(f func(*State) error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	before := a.state
	err := f(&a.state)
	if err == nil {
		err = a.o.Document.Save(a.state)
	}
	if err != nil {
		a.state = before
	}
	return err
}
