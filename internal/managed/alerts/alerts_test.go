package alerts

import (
	"errors"
	"log/slog"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	_ "modernc.org/sqlite" // the store's driver

	"synod/internal/managed/model"
	"synod/internal/managed/notify"
	"synod/internal/managed/telemetry"
	"synod/internal/node/nodewire/headroom"
)

var began = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// service has the alerts of one network, on a clock of the test's.
type service struct {
	t       *testing.T
	a       *Alerts
	stored  model.Document
	now     time.Time
	network model.Network
	others  []model.Network
	errors  float64 // share of requests
	told    []string
	broken  bool // notifications are not stored
}

// newDocument returns a document in a new store.
func newDocument(t *testing.T) model.Document {
	t.Helper()
	store, err := model.OpenStore(t.Context(), filepath.Join(t.TempDir(), "server.db"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	return store.Document("test")
}

func start(t *testing.T) *service {
	s := &service{t: t, stored: newDocument(t), now: began}
	s.network = model.Network{ID: model.NetworkID{Name: "Bank"}, Status: model.Status{ServiceCertificate: "PEM"}}
	s.restart()
	return s
}

func (s *service) restart() {
	s.t.Helper()
	var err error
	s.a, err = New(s.t.Context(), Options{
		Document: s.stored, Portal: "https://synod.example/portal/", Log: slog.New(slog.DiscardHandler),
		Notify: func(n notify.Notification) error {
			if s.broken {
				return errors.New("disk full")
			}
			s.told = append(s.told, n.State+" "+n.Title+" "+n.Link)
			return nil
		},
		OutcomeOf: func(string) notify.Outcome { return notify.Delivered },
		Latest: func(model.Network, time.Time) (model.Measurements, error) {
			return model.Measurements{Requests: model.Series{200}, Refused: model.Series{0}, Failed: model.Series{200 * s.errors}, Latency99: model.Series{10}, DiskUsed: model.Series{math.NaN()}}, nil
		},
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

// pass lets time pass, with a check each 10 seconds, and compares the notifications.
func (s *service) pass(d time.Duration, want ...string) {
	s.t.Helper()
	for end := s.now.Add(d); s.now.Before(end); s.now = s.now.Add(10 * time.Second) {
		s.a.Check(s.t.Context(), append([]model.Network{s.network}, s.others...), s.now)
	}
	if diff := cmp.Diff(want, s.told); diff != "" {
		s.t.Errorf("after %v: %s", s.now.Sub(began), diff)
	}
	s.told = nil
}

func (s *service) set(status, severity string) {
	s.network.Status.Conditions = []model.Condition{{Type: model.ConditionAvailable, Status: status, Severity: severity, Since: s.now, Message: "no primary"}}
}

const (
	unavailable = " Bank is not available to clients https://synod.example/portal/networks/Bank/incidents"
	failing     = " Too many requests to Bank fail https://synod.example/portal/networks/Bank/metrics"
)

func TestAlertIsAnnouncedOnceAcrossRestarts(t *testing.T) {
	s := start(t)
	s.set("True", model.SeverityOk)
	s.pass(time.Hour)
	s.set("False", model.SeverityError)
	s.pass(50 * time.Second)
	s.restart() // the time counts from the condition's change
	s.broken = true
	s.pass(20 * time.Second)
	s.broken = false
	s.pass(time.Hour, "began"+unavailable)
	s.restart()
	s.pass(time.Minute)
	s.set("True", model.SeverityOk) // briefly
	s.pass(30 * time.Second)
	s.set("False", model.SeverityError)
	s.pass(10 * time.Minute)
	s.set("True", model.SeverityOk)
	s.pass(time.Hour, "ended"+unavailable)
	v := s.a.View(s.now, func(string) bool { return true })
	if len(v.Active) != 0 || len(v.Past) != 1 || !v.Past[0].Told || v.Past[0].EndedAt.IsZero() {
		t.Errorf("got %+v, want one ended alert of which people know", v)
	}
	if v := s.a.View(s.now, func(string) bool { return false }); len(v.Past) != 0 {
		t.Errorf("somebody without a role sees %+v", v.Past)
	}
}

func TestRestartDoesNotPutOffTheEndOfAnAlert(t *testing.T) {
	s := start(t)
	s.set("False", model.SeverityError)
	s.pass(time.Hour, "began"+unavailable)
	s.set("True", model.SeverityOk)
	s.pass(40 * time.Second)
	s.restart()
	s.pass(10 * time.Second)
	s.pass(20*time.Second, "ended"+unavailable)
}

func TestOpeningNetworkRaisesNoAlert(t *testing.T) {
	s := start(t)
	s.set("False", model.SeverityError)
	s.network.Status.Conditions[0].Reason = "ServiceOpening"
	s.network.Status.Conditions[0].Rate(model.StateSucceeded) // as the store does
	s.pass(time.Hour)
}

func TestSettingsAndSilencesDecideWhoIsNotified(t *testing.T) {
	s := start(t)
	s.errors = 0.04
	s.pass(time.Hour)
	if err := s.a.Set(Setting{Rule: "SynodRequestErrors", Network: "bank", Instance: s.network.Instance(), Above: 0.03, ForSeconds: 60}); err != nil {
		t.Fatal(err)
	}
	s.restart()
	s.pass(2*time.Minute, "began"+failing)
	if err := s.a.Reset("SynodRequestErrors", s.network.Instance()); err != nil {
		t.Fatal(err)
	}
	s.pass(2*time.Minute, "ended"+failing)
	s.errors = 0.5
	silence, err := s.a.Silence(Silence{Network: "bank", Instance: s.network.Instance(), Until: s.now.Add(30 * time.Minute)}, s.now)
	if err != nil {
		t.Fatal(err)
	}
	s.pass(20 * time.Minute) // silenced
	s.errors = 0
	s.pass(5 * time.Minute) // nobody knew of it
	s.errors = 0.5
	s.pass(10*time.Minute, "began"+failing) // the silence ends meanwhile
	if err := s.a.EndSilence(silence.ID); err != nil {
		t.Error(err)
	}
	s.network.ID.Name = "other"
	s.pass(10*time.Second, "ended"+failing) // the network was deleted
}

func TestInvalidSettingsAreRefused(t *testing.T) {
	s := start(t)
	for _, bad := range []Setting{{Rule: "x"}, {Rule: "SynodElections"}, {Rule: "SynodRequestErrors"}, {Rule: "SynodQuorumAtRisk", Above: 1}, {Rule: "SynodQuorumAtRisk", ForSeconds: -1}} {
		if err := s.a.Set(bad); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: got %v, want ErrInvalid", bad, err)
		}
	}
	if _, err := s.a.Silence(Silence{Until: s.now}, s.now); !errors.Is(err, ErrInvalid) {
		t.Errorf("got %v, want %v", err, ErrInvalid)
	}
}

// TestNetworksWithOneNameHaveSeparateAlerts has a failing network, and a paused one with its name in another namespace.
func TestNetworksWithOneNameHaveSeparateAlerts(t *testing.T) {
	s := start(t)
	other := s.network
	other.ID.Group, other.Status.RunningState = "other", model.RunningPaused
	s.others, s.errors = []model.Network{other}, 0.5
	if _, err := s.a.Silence(Silence{Network: "bank", Instance: other.Instance(), Until: s.now.Add(time.Hour)}, s.now); err != nil {
		t.Fatal(err)
	}
	s.pass(10*time.Minute, "began"+failing)
	if v := s.a.View(s.now, func(instance string) bool { return instance == other.Instance() }); len(v.Active) != 0 {
		t.Errorf("users of the other network see %+v", v.Active)
	}
}

func TestSettingsEndWithTheirNetwork(t *testing.T) {
	s := start(t)
	s.errors = 0.5
	if err := s.a.Set(Setting{Rule: "SynodRequestErrors", Network: "bank", Instance: s.network.Instance(), Above: 0.1, Off: true}); err != nil {
		t.Fatal(err)
	}
	s.a.Check(t.Context(), nil, s.now) // it could not be read once
	s.pass(2 * forgetAfter)
	s.network.CreatedAt = s.now
	s.pass(2*forgetAfter, "began"+failing)
	if s.restart(); len(s.a.state.Settings) != 0 {
		t.Errorf("a deleted network left %+v", s.a.state.Settings)
	}
}

func TestAlertDoesNotEndWhileItsConditionIsNotSeen(t *testing.T) {
	s := start(t)
	s.set("False", model.SeverityError)
	s.pass(2*time.Minute, "began"+unavailable)
	s.set("Unknown", model.SeverityOk)
	s.network.Status.Conditions[0].Reason = model.ReasonNotSeen
	s.pass(time.Hour)
	s.set("True", model.SeverityOk)
	s.pass(2*time.Minute, "ended"+unavailable)
}

func TestDiskAlertBeginsWhenFewDaysAreLeft(t *testing.T) {
	rule := telemetry.Rule{Measure: telemetry.MeasureDisk}
	latest := model.Measurements{DiskUsed: model.Series{0.92}}
	for reason, want := range map[string]bool{headroom.ReasonFillsSoon: true, headroom.ReasonNearlyFull: false} {
		var n model.Network
		n.Status.Conditions = []model.Condition{{Type: model.ConditionDiskLow, Reason: reason, Message: "about 3 days are left"}}
		got := look(rule, 0.95, n, latest) // a user has raised the limit
		if got.holds != want || !strings.Contains(got.text, "3 days") {
			t.Errorf("%s: got %+v, want the days, and an alert: %t", reason, got, want)
		}
	}
}

func TestRiskThatBecomesAnOutageEndsAtOnceAndIsNoGoodNews(t *testing.T) {
	s := start(t)
	const atRisk, link = " Bank cannot survive the loss of one more node, machine or zone", " https://synod.example/portal/networks/Bank/incidents"
	down := func(reason string) {
		s.network.Status.Conditions = []model.Condition{
			{Type: model.ConditionAvailable, Status: "False", Reason: reason, Severity: model.SeverityError, Since: s.now, Message: "writes fail"},
			{Type: model.ConditionQuorumAtRisk, Status: "Unknown", Reason: model.ReasonNotAvailable},
		}
	}
	s.network.Status.Conditions = []model.Condition{{Type: model.ConditionQuorumAtRisk, Status: "True", Severity: model.SeverityError, Since: s.now}}
	s.pass(time.Hour, "began"+atRisk+link)
	down(model.ReasonNoPrimary)
	s.pass(20 * time.Second)
	down(model.ReasonQuorumLost)
	s.pass(10*time.Second, "ended"+atRisk+". It is worse now: Bank is not available"+link)
}
