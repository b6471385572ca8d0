package cli

import (
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// newLineageOf returns a lineage whose node reports a release.
func newLineageOf(t *testing.T, release string) *lineage {
	t.Helper()
	l := newLineageKeys(t)
	l.release = release
	l.found("A")
	return l
}

func TestNoIDPassesOnBeforeAllNodesAreUpgraded(t *testing.T) {
	l := newLineageOf(t, "synod-0.6.0")
	l.run(0, "user add m2_cert.pem --as m0 --as m1", "")
	l.run(1, "user renew m2 --as m0 --as m1 --yes", "runs synod-0.6.0")
	l.run(1, "user add n1_cert.pem --id "+idOfKey("m2")+" --as m0 --as m1", "runs synod-0.6.0")
	// The end of a stolen key does not wait.
	l.run(0, "member replace "+idOfKey("m2")+" n0_cert.pem --as m0 --as m1", "(?s)--id "+idOfKey("m2")+".*removes +user "+idOfKey("m2")[:12])
	l.run(0, "user list -o json", `^\[\]`)
}

func TestAReplacedUserKeyStaysOutAfterARestore(t *testing.T) {
	s := newLedgerWithUsers(t, "virtual")
	for _, name := range []string{"first", "heir"} {
		s.run(0, "member keygen --curve secp256r1 --name "+name, "")
	}
	// So the backup has the key under an ID that is not its fingerprint.
	s.does("m0", "user remove "+idOfKey("gone")+" --as m0 --as m1")
	s.does("m0", "user add gone_cert.pem --id "+idOfKey("first")+" --as m0 --as m1 --yes")
	s.wantServed("A", withRemoved)
	s.pass("trigger_ledger_chunk")
	s.backUp("A", "backup")
	s.does("m0", "user add heir_cert.pem --id "+idOfKey("first")+" --as m0 --as m1 --yes")
	s.stop()
	s.recoverOn("backup", "B", s.withCode('a'))
	id := s.suspendingProposal(s.approveUntilOpen("m0", "m1"))
	const others = "stays:GET reader:GET writer:GET writer:POST"
	s.wantServed("B", others)
	s.approveUntilOpen("m2")
	s.decide("m2", id)
	s.wantServed("B", others)
}

// The members see each key under one certificate, and the backup has it under another.
func TestAnEndedKeyStaysOutAfterARestore(t *testing.T) {
	s := newLedgerWithUsers(t, "virtual")
	gone := idOfKey("gone")
	s.run(0, "entry user add gone_cert.pem --role Reader --as m0 --state none", "")
	for _, name := range []string{"reader", "writer", "gone"} {
		s.must(os.WriteFile(name+"_first.pem", testkit.Must(os.ReadFile(name+"_cert.pem")), 0o600))
		s.run(0, "user renew "+name+" --as m0", "")
	}
	s.run(0, "user add gone_cert.pem --id "+gone+" --as m0 --as m1 --yes", "")
	s.wantServed("A", withRemoved)
	s.pass("trigger_ledger_chunk")
	s.backUp("A", "backup")
	s.does("m0", "entry user remove reader_first.pem --as m0 --state none")
	s.does("m0", "proposal create --vote --action remove_user --arg user_id="+gone+" --as m0 --as m1")
	s.does("m1", "user remove writer_first.pem --as m0 --as m1")
	s.wantServed("A", "stays:GET")
	s.stop()
	s.recoverOn("backup", "B", s.withCode('a'))
	s.approveUntilOpen("m0", "m1")
	s.wantServed("B", "stays:GET")
	s.approveUntilOpen("m2")
	for id := range strings.FieldsSeq(s.does("m2", "status --quiet --as m2")) {
		s.decide("m2", id)
	}
	s.wantServed("B", "stays:GET")
	for _, m := range []string{"m0", "m1"} {
		status := s.does(m, "status --as "+m)
		if strings.Contains(status, "Propose it again") || strings.Contains(status, "waits for other members") {
			t.Errorf("%s is asked for a removal that has passed:\n%s", m, status)
		}
	}
}
