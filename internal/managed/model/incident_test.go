package model

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestOneIncidentIsOpenAndOnlyTheNewestAreKept(t *testing.T) {
	c := newClock()
	s := openTestStore(t, c)
	n := put(t, s, testNetwork("Bank"), Precondition{}, nil)
	if open, err := s.OpenIncident(t.Context(), n.ID); err != nil || open != nil {
		t.Fatalf("got %+v, %v, want nil", open, err)
	}
	for i := range IncidentsKept + 3 {
		incident := &Incident{BeganAt: c.now(), Nodes: []LostNode{{Ordinal: i, At: c.now(), Why: "killed by SIGKILL"}}}
		if err := s.PutIncident(t.Context(), n.ID, incident); err != nil {
			t.Fatal(err)
		}
		open, err := s.OpenIncident(t.Context(), n.ID)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(incident, open); diff != "" {
			t.Error(diff)
		}
		if err := s.PutIncident(t.Context(), n.ID, &Incident{BeganAt: c.now()}); err == nil {
			t.Error("two at a time")
		}
		incident.EndedAt = c.now().Add(time.Minute)
		for range IncidentStepsMax + 1 {
			incident.Steps = append(incident.Steps, OperationStep{Name: "StartNode"})
		}
		if err := s.PutIncident(t.Context(), n.ID, incident); err != nil {
			t.Fatal(err)
		}
	}
	all, err := s.Incidents(t.Context(), NetworkID{"SUB", "group", "bank"})
	if err != nil || len(all) != IncidentsKept || all[0].Nodes[0].Ordinal != IncidentsKept+2 || len(all[0].Steps) != IncidentStepsMax {
		t.Errorf("%d incidents, %v", len(all), err)
	}
	// They go with the network: the next one of that name has none.
	if err := s.DeleteNetwork(t.Context(), n.ID); err != nil {
		t.Fatal(err)
	}
	if all, err := s.Incidents(t.Context(), n.ID); err != nil || len(all) != 0 {
		t.Errorf("got %+v, %v, want no incidents", all, err)
	}
}

// A store as the first release left it gets what is new, and keeps what it holds.
func TestOlderStoreIsMigrated(t *testing.T) {
	c := newClock()
	path := filepath.Join(t.TempDir(), "server.db")
	s, err := OpenStore(t.Context(), path, c.now)
	if err != nil {
		t.Fatal(err)
	}
	op := &Operation{Kind: KindReplace, Input: []byte(`{"ordinal":1}`)}
	before := put(t, s, testNetwork("bank"), Precondition{}, op)
	if _, err := s.write.ExecContext(t.Context(), "DROP TABLE incidents; DROP TABLE sessions; DROP TABLE access_tokens; DROP TABLE invitations; DROP TABLE documents; PRAGMA user_version = 1"); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if s, err = OpenStore(t.Context(), path, c.now); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	after, err := s.Network(t.Context(), before.ID)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before, after); diff != "" {
		t.Error(diff)
	}
	running, err := s.RunningOperation(t.Context(), before.ID)
	if err != nil || running == nil || running.ID != op.ID {
		t.Errorf("got %+v, %v, want the running operation", running, err)
	}
	if err := errors.Join(s.PutIncident(t.Context(), before.ID, &Incident{BeganAt: c.now()})); err != nil {
		t.Error(err)
	}
}
