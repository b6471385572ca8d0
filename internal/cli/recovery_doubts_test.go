package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// stops wants a member's command to refuse with a text, and returns the flags that its hint names.
func (s apart) stops(who, line, text string) string {
	s.t.Helper()
	out, code := s.on(who, line+" --as "+who)
	if code != command.ExitUnverified || !strings.Contains(out, text) {
		s.t.Fatalf("got exit code %d, want a refusal with %q", code, text)
	}
	return strings.Join(regexp.MustCompile(`--accept-\w+ \w+`).FindAllString(out, -1), " ")
}

const approveOnce = approve + "--no-wait "

// The keepers are set up after the ban, and their trust file still allows the chip.
func TestBannedMachineGetsNoShare(t *testing.T) {
	s := newApart(t)
	s.decide("m1", s.propose("m0", chips(1)))
	s.setUpKeepers()
	s.stop()
	s.recoverOn("A", "B", s.onChip(2))
	s.holdsBack("^blocked.*"+neverAllowed, "k0", "k1")

	// These members have removed their states, and accept the machine.
	for _, m := range []string{"m0", "m1"} {
		s.forget("home-"+m, "newest", "root", "votes", "baseline")
	}
	for range 3 {
		for _, m := range []string{"m0", "m1"} {
			s.doesAccepting(m, approveOnce+"--as "+m)
		}
	}
	s.until("^blocked.*an alert of the kind code", "k2")
}

// Members read the verdict on a backup, and repeat the command. Meanwhile the host starts again, on removed code.
func TestAcceptedLossAcceptsNoRemovedCode(t *testing.T) {
	s := newApart(t)
	faulty := `--arg measurement="62` + strings.Repeat("0", 94) + `"`
	s.pass("add_snp_measurement " + faulty)
	s.writeTrustFile("both.json")
	s.pass("remove_snp_measurement " + faulty)
	s.allLook()
	s.backUp("A", "backup")
	s.allLook()

	s.reboot("backup", "shown", 'a')
	flags := s.stops("m0", approveOnce, "would be lost")
	s.reboot("backup", "swapped", 'b')
	s.stops("m0", approveOnce+flags, neverAllowed)
	s.reboot("backup", "honest", 'a')
	opened, _ := s.approveBy(flags, "m0", "m1")
	if !opened {
		t.Errorf("%s has not accepted the backup", flags)
	}
}

func TestFirstVoterNoticesThatARemovalIsUndecided(t *testing.T) {
	s := newApart(t)
	id := s.propose("m0", "remove_member --arg member_id="+s.idOf("m2"))
	s.backUp("A", "cut")
	s.decide("m1", id)
	s.reboot("cut", "B", 'a')
	s.stops("m0", approveOnce, "you have voted for proposal "+id[:12]+" (remove member)")
	s.stops("m1", approveOnce, "would be lost, with your vote for proposal "+id[:12]+" (remove member)")
}

// Nodes delete a decided proposal when the next one is decided.
func TestFirstVoterWhoHasLookedAgainNeedsNoFlag(t *testing.T) {
	s := newApart(t)
	s.run(0, "user keygen --curve secp256r1 --name u", "")
	s.run(0, "user add u_cert.pem --as m0 --as m1", "")
	s.decide("m1", s.propose("m0", "remove_user --arg user_id="+s.idOf("u")))
	s.allLook()
	s.reboot("A", "B", 'a')
	opened, said := s.approveBy("", "m0", "m1")
	if !opened || strings.Contains(said, "warning") {
		t.Error("an honest recovery has needed a flag, or has caused a warning")
	}
}

func TestCopyDoesNotSucceedItsOriginal(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	stopOriginal := s.stop
	s.startRecovery("A", "copy", 'a')
	opened, _ := s.approveBy("--copy", "m0", "m1")
	if !opened {
		t.Fatal("the copy is not open")
	}
	stopOriginal()
	s.until("^blocked.*is a copy", "k0", "k1", "k2")
	s.stops("m2", approveOnce, "is a copy")
	s.run(0, "recovery status", "succession: 0 signatures")

	s.reboot("copy", "again", 'a')
	s.holdsBack("^blocked.*is a copy", "k0")

	// Here the keepers are faster than the members.
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1", "k2")
	s.stops("m2", approveOnce+"--copy", "this service is not a copy")
}

// m2 has signed nothing for B, so its record still stands at A. Its keeper has not seen B at all.
func TestReplacedKeyIsNotRecoveredAgainUnasked(t *testing.T) {
	s := newApart(t)
	s.does("m2", "keeper setup --as m2 --dir k2 --timeout 1m --interval 1m --wait 0s")
	s.until("^ready", "k2")
	s.allLook()
	s.reboot("A", "B", 'a')
	s.approveBy("", "m0", "m1")
	s.does("m2", "status --as m2")
	s.reboot("A", "C", 'a')
	s.stops("m2", "recovery open --service-cert C/cert.pem", "lacks the later key")
	s.stops("m2", approveOnce, "lacks the later key")
	s.env["XDG_STATE_HOME"] = "home-m2"
	s.sameUser = true
	s.holdsBack("^blocked.*lacks the later key", "k2")
	opened, _ := s.approveBy("--accept-loss 1000", "m0", "m2")
	if !opened {
		t.Fatal("the members cannot accept the fork")
	}
	s.propose("m2", "trigger_ledger_chunk")
}

// m2 forgets --copy, so only the mark of the others says what the recovered ledger is.
func TestRecoveryOfACopyDoesNotSucceedTheOriginal(t *testing.T) {
	s := newApart(t)
	s.reboot("A", "copy", 'a')
	s.does("m2", approveOnce+"--as m2")
	s.approveBy("--copy", "m0", "m1")
	s.reboot("copy", "again", 'a')
	s.does("m2", "recovery open --as m2 --service-cert again/cert.pem")
	for _, step := range []string{"open --as m0", "share submit --as m0", "share submit --as m1"} {
		s.accepting("recovery " + step + " --policy policy.json --previous-identity copy/cert.pem")
	}
	const sign = "trust sign --service-cert again/cert.pem"
	s.stops("m2", sign, "is a copy")
	s.does("m2", sign+" --as m2 --replace-original")
	s.does("m2", sign+" --as m2")
}

// The only disk that is left is that of a node which has joined from a snapshot.
func TestApproveNamesAHistoryThatNoNodeCanProve(t *testing.T) {
	tier.Check(t)
	l := newLineage(t)
	snapshots := func() []string { return testkit.Must(filepath.Glob("A/snapshots/*.committed")) }
	firstSeqno := func(file string) int {
		return testkit.Must(strconv.Atoi(regexp.MustCompile(`\d+`).FindString(filepath.Base(file))))
	}
	l.run(0, "proposal create --action trigger_ledger_chunk --vote --as m0 --as m1", "")
	l.env["XDG_STATE_HOME"] = "elsewhere"
	l.run(0, "proposal create --action trigger_ledger_chunk --vote --as m0 --as m1", "")
	before := len(snapshots())
	l.run(0, "proposal create --action trigger_snapshot --vote --as m0 --as m1", "")
	testkit.Eventually(t, time.Minute, "a snapshot", func() bool { return len(snapshots()) > before })
	l.env["XDG_STATE_HOME"] = "state"
	l.stop()
	newest := 0
	for _, file := range snapshots() {
		newest = max(newest, firstSeqno(file))
	}
	for _, file := range testkit.Must(filepath.Glob("A/ledger/ledger_*")) {
		if firstSeqno(file) <= newest {
			l.must(os.Remove(file))
		}
	}
	l.must(os.CopyFS("B/snapshots", os.DirFS("A/snapshots")))
	l.reboot("A", "B")

	const line = approve + "--as m0 --as m1 --policy A.json --next-identity B/cert.pem"
	l.run(command.ExitUnverified, line, "(?s)cannot prove that it continues.*--accept-loss 1,")
	l.run(0, line+" --accept-loss 1", "(?s)older trust files cannot follow.*"+hasSigned+".*does not accept the new key.*synod identity get .*synod trust write")
}

func TestCopyBringsBackNoMachineThatAReaderHasSeenBanned(t *testing.T) {
	s := newApart(t)
	faulty := `--arg measurement="62` + strings.Repeat("0", 94) + `"`
	s.pass("add_snp_measurement " + faulty)
	s.writeTrustFile("both.json")
	s.allLook()
	s.backUp("A", "backup")
	s.decide("m1", s.propose("m0", "remove_snp_measurement "+faulty))
	s.does("m2", "status")
	s.reboot("backup", "B", 'a')
	s.stops("m2", approveOnce+"--copy", "another join policy")
}
