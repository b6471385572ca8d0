package model

import (
	"fmt"
	"testing"
	"time"
)

func observedStatus(at time.Time) Status {
	return Status{
		ProvisioningState: StateSucceeded, RunningState: RunningActive, ObservedAt: at, Nodes: []NodeStatus{{Health: HealthOk}},
		Conditions: []Condition{
			{Type: ConditionAvailable, Status: "True", Severity: SeverityOk},
			{Type: ConditionForeignNodes, Status: "True", Severity: SeverityError},
		},
	}
}

func TestStatusIsRecentOrUnknown(t *testing.T) {
	const recent, unknown = "Active Ok, True Ok, True Error", "Unknown Unknown, Unknown Warning, Unknown Error"
	summary := func(s Status) string {
		a, b := s.Conditions[0], s.Conditions[1]
		return fmt.Sprintf("%s %s, %s %s, %s %s", s.RunningState, s.Nodes[0].Health, a.Status, a.Severity, b.Status, b.Severity)
	}
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		observed, started time.Time
		want              string
	}{
		"at the limit":       {observed: now.Add(-StatusMaxAge), want: recent},
		"too old":            {observed: now.Add(-StatusMaxAge - time.Second), want: unknown},
		"before a restart":   {observed: now.Add(-time.Second), started: now, want: unknown},
		"of release 0.3.0":   {want: unknown},
		"clock was set back": {observed: now.Add(time.Hour), want: unknown},
	} {
		stored := observedStatus(test.observed)
		if got := summary(Freshness{MaxAge: StatusMaxAge, NotBefore: test.started}.Apply(stored, now)); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
		if summary(stored) != recent {
			t.Errorf("%s: the caller's status was changed", name)
		}
	}
}

func TestUnchangedStatusIsRecentWithoutAWrite(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	id, began := put(t, s, testNetwork("bank"), Precondition{}, nil).ID, c.now()
	changes := s.Watch(t.Context())
	for _, step := range []struct{ observed, stored time.Duration }{{0, 0}, {time.Second, 0}, {rewriteEvery, rewriteEvery}} {
		if err := s.PutStatus(t.Context(), id, observedStatus(began.Add(step.observed))); err != nil {
			t.Fatal(err)
		}
		n, err := s.Network(t.Context(), id)
		if err != nil || n.Status.ObservedAt.Sub(began) != step.observed {
			t.Errorf("%v: readers get %v, %v", step, n.Status.ObservedAt, err)
		}
		_, stored, err := s.statusRow(t.Context(), id, 0)
		if err != nil || stored.Sub(began) != step.stored {
			t.Errorf("%v: the file has %v, %v", step, stored, err)
		}
	}
	if len(changes) != 1 {
		t.Errorf("watchers got %d changes, want only the first status", len(changes))
	}
}

func TestOnlyMeasurementsOutliveAFailedWrite(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	id := put(t, s, testNetwork("bank"), Precondition{}, nil).ID
	status := observedStatus(c.now())
	status.Conditions[0].Status, status.RestoredBy = "False", "operation"
	for _, readOnly := range []bool{true, false} {
		if _, err := s.write.ExecContext(t.Context(), fmt.Sprint("PRAGMA query_only = ", readOnly)); err != nil {
			t.Fatal(err)
		}
		if err := s.PutStatus(t.Context(), id, status); (err != nil) != readOnly {
			t.Fatalf("read-only %v: got the error %v", readOnly, err)
		}
		n, err := s.Network(t.Context(), id)
		if err != nil || n.Condition(ConditionAvailable).Severity != SeverityError || (n.Status.RestoredBy == "") != readOnly {
			t.Errorf("read-only %v: got %+v, %v, want the fault always, and the record once it is stored", readOnly, n.Status, err)
		}
	}
}
