package server

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/managed/model"
	"synod/internal/member/upgrades"
)

// releasedServer has the data of a release, and nodes with much memory.
func releasedServer(t *testing.T, version string) (*Server, time.Time) {
	t.Helper()
	dir, then := releasedData(t, version)
	s := &Server{Options: Options{Data: dir}, log: slog.New(slog.DiscardHandler)}
	s.Config.Nodes.MemoryBytes = 8 << 30
	testkit.NoError(t, os.Mkdir(s.path("metrics"), 0o700))
	for _, name := range testkit.Must(filepath.Glob(s.path("*.history"))) {
		testkit.NoError(t, os.Rename(name, s.path("metrics", filepath.Base(name))))
	}
	return s, then
}

func wantSteps(t *testing.T, s *Server, now time.Time, want ...upgrades.ID) {
	t.Helper()
	steps, err := s.UpgradeSteps(t.Context(), now)
	var got []upgrades.ID
	for _, step := range steps {
		got = append(got, step.ID)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("got %v, %v, want %v", steps, err, want)
	}
}

// A doctor that migrated the store would take it away from the earlier server.
func TestDoctorLeavesTheStoreToItsRelease(t *testing.T) {
	for version, want := range map[string][]upgrades.ID{
		"0.2.0": {upgrades.CopyFiles, upgrades.Nodes, upgrades.BrowserRoot},
		"0.3.0": {upgrades.Nodes, upgrades.BrowserRoot},
		"0.4.0": {upgrades.Nodes, upgrades.BrowserRoot},
	} {
		s, then := releasedServer(t, version)
		if version == "0.2.0" {
			testkit.NoError(t, os.WriteFile(s.path("votes.json"), nil, 0o600))
		}
		before := testkit.Must(os.ReadFile(s.path("server.db")))
		found := s.checkStore(t.Context())
		if found.Result != "ok" {
			t.Errorf("%s: got %+v", version, found)
		}
		s.checkClock(t.Context())
		wantSteps(t, s, then, want...)
		if !bytes.Equal(before, testkit.Must(os.ReadFile(s.path("server.db")))) {
			t.Errorf("%s: server.db was changed", version)
		}
	}
}

func TestServerStepsGoWhenTheyAreTaken(t *testing.T) {
	s, then := releasedServer(t, "0.4.0")
	store := testkit.Must(OpenStore(t.Context(), s.Data))
	defer store.Close()
	bank := testkit.Must(store.NetworkNamed(t.Context(), "bank"))
	wantSteps(t, s, then, upgrades.Nodes, upgrades.BrowserRoot)

	_, err := s.UpgradeSteps(t.Context(), then.AddDate(0, 2, 0))
	if err == nil || !strings.Contains(err.Error(), "not measured") {
		t.Errorf("without measurements: got %v", err)
	}
	s.Config.Nodes.MemoryBytes = 128 << 20
	wantSteps(t, s, then, upgrades.Memory, upgrades.Nodes, upgrades.BrowserRoot)

	set := func(release string, conditions ...model.Condition) {
		bank.Status.Release, bank.Status.Nodes, bank.Status.Conditions = release, nil, conditions
		testkit.NoError(t, store.PutStatus(t.Context(), bank.ID, bank.Status))
	}
	set("synod-0.5.0-0123456789ab",
		model.Condition{Type: model.ConditionOperatorInApplications, Status: "True", Reason: "NotHidden"},
		model.Condition{Type: model.ConditionDisksKept, Status: "True", Reason: model.ReasonReplaced})
	wantSteps(t, s, then, upgrades.Operator)
	set("synod-0.5.0-0123456789ab")
	wantSteps(t, s, then)

	set("gone")
	_, err = s.UpgradeSteps(t.Context(), then)
	if err == nil || !strings.Contains(err.Error(), "does not tell its version") {
		t.Errorf("with an unknown release: got %v", err)
	}
}

func TestContinuousBackupsAreAStepOnlyAfterARecoveryBy030(t *testing.T) {
	s, _ := releasedServer(t, "0.3.0")
	store, _, err := model.InspectStore(t.Context(), s.path("server.db"))
	testkit.NoError(t, err)
	defer store.Close()
	bank := testkit.Must(store.NetworkNamed(t.Context(), "bank"))
	bank.Desired.Backup = model.BackupPolicy{Continuous: true, Keep: 3}
	seenLater, neverRecovered := bank, bank
	seenLater.Status.ObservedAt = time.Now()
	neverRecovered.Status.PreviousIdentities = nil
	if !mayLoseBackups(bank) || mayLoseBackups(seenLater) || mayLoseBackups(neverRecovered) {
		t.Error("want the step only for the recovered network of 0.3.0")
	}
}
