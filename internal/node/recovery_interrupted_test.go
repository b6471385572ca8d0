package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// interrupted stops a recovering node, and returns a copy of its disk on the same machine.
func (s *service) interrupted() *service {
	s.t.Helper()
	s.allCommitted()
	next := killed(s, s)[0]
	next.machine = s.machine
	next.write("previous.pem", s.previous())
	return next
}

// Each of two recoveries in a row is interrupted before the vote, and again between two shares.
func TestInterruptedRecoveriesOnHardwareBeginFromARecordedSnapshot(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.pass(client.Action{Name: "set_recovery_threshold", Args: object{"recovery_threshold": 2}})
	s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	for id := range 2 {
		s.record(id, "committed")
		s = s.recover(true)
		s.governed()
		s = s.interrupted()
		s.recoverHere()
		s.governed()
		s.pass(client.Action{Name: "transition_service_to_open", Args: object{
			"previous_service_identity": s.previous(), "next_service_identity": s.ServiceCertificate(),
		}})
		s.share(0)
		s = s.interrupted()
		s.recoverHere()
		_, statement := s.founded()
		if !statement.Previous.SnapshotRecorded {
			t.Errorf("recovery %d: got %+v, want a snapshot that the ledger records", id+1, statement.Previous)
		}
		s.snapshotAfter(s.nodes[0], s.reopen)
		s.wantRecord(id, "committed")
	}
}

func TestLedgerThatEndsInARecoveryGetsAdviceThatWorks(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := openOn(t, allowedGuest(t))
	s.record(1, "committed")
	s = s.recover(false)
	s.governed()
	s = s.interrupted()
	files, err := filepath.Glob(s.path("ledger/*.recovery"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got %v and %v, want one file of the recovery", files, err)
	}
	renamed := strings.TrimSuffix(files[0], ".recovery")
	testkit.NoError(t, os.Rename(files[0], renamed))
	s.recoverHere()
	s.governed()
	s.logs(s.nodes[0], "move the files from "+filepath.Base(renamed)+" on")
	s = s.interrupted()
	for _, file := range testkit.Must(filepath.Glob(s.path("ledger/" + filepath.Base(renamed) + "*"))) {
		testkit.NoError(t, os.Remove(file))
	}
	s.recoverHere()
	s.reopen()
	s.wantRecord(1, "committed")
}
