package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/node/tee"
)

const (
	isBanned     = "members have banned this machine"
	neverAllowed = "have never allowed this machine"
)

var (
	faultyCode    = "62" + strings.Repeat("0", 94)
	approveFaulty = `approve_release --arg release=faulty --arg allow={"snp_measurement":["` + faultyCode + `"]}`
)

func chip(number int) string { return fmt.Sprintf("%0128x", number) }

// forgetAllChips makes members who have never seen all chips allowed.
func (s apart) forgetAllChips() {
	for _, m := range []string{"m0", "m1", "m2"} {
		s.must(os.RemoveAll("home-" + m + "/synod/services"))
	}
}

// opensAfterAQuestion wants each of some members to be asked once, and the newest recovery to open with m1. It returns the questions.
func (s apart) opensAfterAQuestion(members ...string) (asked string) {
	s.t.Helper()
	for _, m := range members {
		out, code := s.on(m, approveOnce+"--as "+m)
		flag := regexp.MustCompile(`--accept-changes \w+`).FindString(out)
		if code != 3 || flag == "" {
			s.t.Fatalf("%s was not asked", m)
		}
		asked += out
		s.does(m, approveOnce+"--as "+m+" "+flag)
	}
	opened, _ := s.approveBy("", append(members, "m1")...)
	if !opened {
		s.t.Fatal("the service is not open after one consent of each member")
	}
	return asked
}

// chips returns the action that allows only the simulated chips with these numbers. The first node has none of them.
func chips(numbers ...int) string {
	var ids []string
	for _, n := range numbers {
		ids = append(ids, strconv.Quote(chip(n)))
	}
	return "set_snp_chips --arg chip_ids=[" + strings.Join(ids, ",") + "]"
}

func (s apart) onChip(number byte) tee.Machine {
	return s.withFirmware(snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}, number)
}

func (s apart) withFirmware(version snp.TCB, number byte) tee.Machine {
	chip := testkit.Must(s.root.NewChip(simulated.Model{TCB: version, ID: [64]byte{63: number}}))
	return testkit.Must(fakesnp.New(s.root, chip, simulated.Guest{Measurement: [48]byte{'a'}}, "package policy\n", s.t.TempDir())).Machine()
}

// opensUnasked wants some members to open the newest recovery without a flag or a warning, and returns what they are told.
func (s apart) opensUnasked(members ...string) string {
	s.t.Helper()
	opened, said := s.approveBy("", members...)
	if !opened || strings.Contains(said, "warning") {
		s.t.Fatal("an honest recovery has needed a flag, or has caused a warning")
	}
	return said
}

// accepting runs a command as a script does that accepts each doubt, and wants it to succeed.
func (c *consortium) accepting(line string) string {
	c.t.Helper()
	out, code := c.try(line)
	flag := regexp.MustCompile(`--accept-changes \w+`).FindString(out)
	if flag != "" {
		out, code = c.try(line + " " + flag)
	}
	if code != 0 {
		c.t.Fatalf("%s %s: got exit code %d and\n%s", line, flag, code, out)
	}
	return out
}

// doesAccepting is accepting on somebody's machine. The command may also end with a wait for others.
func (s apart) doesAccepting(who, line string) {
	s.t.Helper()
	out, _ := s.on(who, line)
	s.does(who, line+" "+regexp.MustCompile(`--accept-changes \w+`).FindString(out))
}

// m0 votes first, m1 decides, and m2 is away. The members' trust file allows all chips.
func TestBanBindsEachKindOfMember(t *testing.T) {
	s := newApart(t)
	s.allLook()
	id := s.propose("m0", chips(1))
	s.backUp("A", "undecided")
	s.decide("m1", id)
	s.stop()

	s.recoverOn("undecided", "cut", s.onChip(2))
	if s.stops("m0", approveOnce, "by your vote for proposal") != "" {
		t.Error("a flag accepts the member's own ban")
	}
	s.stop()
	s.recoverOn("undecided", "open", s.onChip(1))
	s.stops("m1", approveOnce+"--accept-loss 1000", "banned chips that the recovered ledger still allows")
	s.stop()

	s.recoverOn("A", "B", s.onChip(2))
	for _, m := range []string{"m0", "m1", "m2"} {
		for _, line := range []string{approveOnce + "--accept-loss 1000", "recovery open --service-cert B/cert.pem", "recovery share get --out share --service-cert B/cert.pem"} {
			if flags := s.stops(m, line, isBanned); flags != "" {
				t.Errorf("%s: the refusal offers %s", m, flags)
			}
		}
	}
	s.run(0, "recovery status", "votes are missing from m0, m1, m2")

	// Only that machine is left. Votes for it lift no ban.
	vote := func(who, line string) string {
		s.env["XDG_STATE_HOME"] = "home-" + who
		out, _ := s.try(line + " --as " + who)
		return out
	}
	said := vote("m0", "proposal create --vote --action "+chips(1, 2))
	vote("m1", "proposal vote "+regexp.MustCompile(`proposal ([0-9a-f]{64})`).FindStringSubmatch(said)[1])
	for _, m := range []string{"m0", "m1"} {
		s.liftsUntilAsked(m)
	}
	s.opensAfterAQuestion("m0", "m1")
	s.stops("m2", "trust sign --service-cert B/cert.pem", isBanned)
}

// liftsUntilAsked follows the hints of a member's refusals.
func (s apart) liftsUntilAsked(who string) {
	s.t.Helper()
	for i := range 3 {
		out, _ := s.on(who, approveOnce+"--as "+who)
		lift := regexp.MustCompile(`recovery lift \S+`).FindString(out)
		if lift == "" && i == 0 {
			s.t.Fatalf("%s knows no ban", who)
		}
		if lift == "" {
			return
		}
		s.does(who, lift)
	}
}

// The recovery adds its own code to the join policy, which then has the digest that m2 saw last.
func TestRemovedCodeGetsNoShareOfAnAbsentMember(t *testing.T) {
	s := newApart(t)
	faulty := `--arg measurement="62` + strings.Repeat("0", 94) + `"`
	s.pass("add_snp_measurement " + faulty)
	s.writeTrustFile("both.json")
	s.allLook()
	s.decide("m1", s.propose("m0", "remove_snp_measurement "+faulty))
	s.reboot("A", "B", 'b')
	s.stops("m2", approveOnce, isBanned)
}

func TestNewMachineNeedsAVoteOrItsOwnConsent(t *testing.T) {
	s := newApart(t)
	s.pass(chips(1))
	s.forgetAllChips()
	s.allLook()
	s.decide("m1", s.propose("m0", chips(1, 2)))
	s.stop()
	s.recoverOn("A", "new", s.onChip(3))
	flags := s.stops("m2", approveOnce, neverAllowed)
	s.does("m2", approveOnce+"--as m2 "+flags)
	s.stop()
	s.recoverOn("A", "voted", s.onChip(2))
	s.does("m1", approveOnce+"--as m1") // the deciding voter has verified the ballots
	wantText(t, s.opensAfterAQuestion("m0", "m2"), neverAllowed)
}

const raiseFirmware = `set_snp_minimum_tcb_version_hex --arg cpuid="00a00f11" --arg tcb_version=dc19000000000004`

func TestKeeperKeepsToItsMembersOpenBan(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	s.propose("m0", raiseFirmware)
	s.until("^ready", "k0", "k1")
	s.stop()
	s.recoverOn("A", "B", s.onChip(2))
	s.holdsBack("^blocked.*"+isBanned, "k0")
	s.stop()
	s.recoverOn("A", "C", s.withFirmware(snp.TCB{4, 0, 0, 0, 0, 0, 0x19, 0xdc}, 1))
	s.holdsBack("^blocked.*would admit what you know as banned", "k0")
	s.until("^ready", "k1", "k2")
}

// Nobody runs synod status after the first look. The node begins from a snapshot that is later than all decisions.
func TestMemberReadsWhatItHasMissed(t *testing.T) {
	s := newApart(t)
	s.allLook()
	s.run(0, "user keygen --curve secp256r1 --name u", "")
	s.run(0, "member keygen --enc-key=false --curve secp256r1 --name m3", "")
	for _, action := range []string{
		"set_user --arg cert=@u_cert.pem", "set_user_data --arg user_id=" + s.idOf("u") + ` --arg user_data={"role":"clerk"}`,
		"set_bound_shares --arg bound=true", "set_member --arg cert=@m3_cert.pem", "trigger_ledger_rekey",
		`approve_release --arg release=next --arg allow={"snp_minimum_tcb":["00a00f11\u0020db18000000000004"]}`, "withdraw_release --arg release=next",
		"remove_user --arg user_id=" + s.idOf("u"),
	} {
		s.decide("m1", s.propose("m0", action))
	}
	snapshots := func() int { return len(testkit.Must(filepath.Glob("A/snapshots/*.committed"))) }
	before := snapshots()
	s.pass("trigger_snapshot")
	testkit.Eventually(t, time.Minute, "a snapshot", func() bool { return snapshots() > before })
	s.writeTrustFile("later.json") // that of the old members would cause a warning
	s.stop()
	s.must(os.CopyFS("B/snapshots", os.DirFS("A/snapshots")))
	s.recoverOn("A", "B", s.onChip(1))
	s.does("m1", approveOnce+"--as m1") // the deciding voter
	said := s.opensAfterAQuestion("m0")
	wantText(t, said, `the user "`+s.idOf("u")+`" is removed`)

	// m2 was away for all of that, and for the recovery.
	s.decide("m1", s.propose("m0", "set_user --arg cert=@u_cert.pem"))
	s.does("m1", "recovery lift user:"+s.idOf("u"))
	s.stop()
	s.recoverOn("B", "C", s.onChip(1))
	s.does("m1", approveOnce+"--as m1")
	said = s.opensAfterAQuestion("m2")
	for _, want := range []string{`the user "` + s.idOf("u") + `" is added`, `the member "` + s.idOf("m3") + `" is added`, "bound_shares"} {
		wantText(t, said, want)
	}
}

// The host keeps the old service running behind a recovery, until its ledger is the longer one.
func TestSmallLossAcceptsNoFork(t *testing.T) {
	s := newApart(t)
	s.allLook()
	s.backUp("A", "cut")
	for range 24 {
		s.run(0, "proposal create --action trigger_snapshot --as m2", "")
	}
	last := func() int {
		return testkit.Must(strconv.Atoi(s.run(0, "recovery status", `recovered after: \d+\.(\d+)`)[1]))
	}
	s.reboot("cut", "B", 'a')
	common := last()
	s.opensUnasked("m0", "m1")
	s.does("m0", "status --as m0")
	seen := testkit.Must(strconv.Atoi(regexp.MustCompile(`"committed": *"\d+\.(\d+)"`).FindStringSubmatch(s.anchorOf("m0", "B"))[1]))
	s.reboot("A", "fork", 'a')
	if last() < seen {
		t.Fatal("cannot set up: the old ledger is too short")
	}
	flags := s.stops("m0", approveOnce+"--accept-loss 1", "lacks the later key")
	if flags != fmt.Sprint("--accept-loss ", seen-common) {
		t.Errorf("got %q, want the %d transactions since the branch", flags, seen-common)
	}
	opened, _ := s.approveBy(flags, "m0", "m1")
	if !opened {
		t.Errorf("%s has not accepted the fork in all steps", flags)
	}
}

func (s apart) anchorOf(who, dir string) string {
	key := testkit.Must(trusted.FirstFingerprint(dir + "/cert.pem"))
	return string(testkit.Must(json.MarshalIndent(testkit.Must(state.In("home-"+who).Anchor(key)), "", "  ")))
}
