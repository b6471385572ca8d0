package cli

import (
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit"
)

// The backup is older than a ban of code. m2 has not seen the ban, and its share alone is too few.
func TestRestoreRepeatsTheBanBeforeAnyShare(t *testing.T) {
	s := newApart(t)
	measurement := `--arg measurement="` + faultyCode + `"`
	s.pass("add_snp_measurement " + measurement)
	s.writeTrustFile("both.json")
	s.allLook()
	s.backUp("A", "backup")
	s.decide("m1", s.propose("m0", "remove_snp_measurement "+measurement))
	s.does("m0", "status --as m0")
	s.reboot("backup", "B", 'a')
	s.does("m2", approveOnce+"--as m2")

	flags := map[string]string{}
	for _, m := range []string{"m0", "m1"} {
		flags[m] = s.stops(m, approveOnce, "lacks")
	}
	s.stops("m0", "recovery share get --out share --service-cert B/cert.pem "+flags["m0"], "would admit what you know as banned")
	wantText(t, s.does("m0", approveOnce+"--as m0 "+flags["m0"]), "Your share goes once proposal")
	s.run(0, "recovery status", "votes are missing from m0, m1")
	wantText(t, s.does("m1", approveOnce+"--as m1 "+flags["m1"]), "has repeated your bans")
	for range 2 {
		for _, m := range []string{"m2", "m0", "m1"} {
			s.does(m, approveOnce+"--as "+m+" "+flags[m])
		}
	}
	s.run(0, "recovery status", "service: Open")
	s.run(0, "attest policy "+s.urls[0]+" --out after.json", "")
	if strings.Contains(string(testkit.Must(os.ReadFile("after.json"))), faultyCode) {
		t.Error("the recovered service admits the banned code")
	}
}

func TestFailedBanIsATaskUntilItIsLifted(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	id := s.propose("m0", raiseFirmware)
	s.until("^ready", "k0")
	s.does("m0", "proposal withdraw --as m0 "+id)
	const name = "00a00f11:dc19000000000004"
	wantText(t, s.does("m0", "status --as m0"), "synod recovery lift "+name)
	s.until("^blocked.*--lift "+name, "k0")

	s.does("m0", "recovery lift "+name)
	s.until("^blocked", "k0")
	s.run(0, "keeper accept --dir k0 --lift "+name, "")
	s.until("^ready", "k0", "k1", "k2")
	if strings.Contains(s.does("m0", "status --as m0"), "banned") {
		t.Error("the lifted ban is still a task")
	}
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1", "k2")
}

func TestKeeperKeepsToItsMembersWithdrawalOfARelease(t *testing.T) {
	s := newApart(t)
	s.pass(approveFaulty)
	s.writeTrustFile("both.json")
	s.allLook()
	s.setUpKeepers()
	id := s.propose("m0", "withdraw_release --arg release=faulty")
	s.until("^ready", "k0", "k2")
	s.backUp("A", "cut")
	s.decide("m1", id)
	s.reboot("cut", "B", 'b')
	s.holdsBack("^blocked.*"+isBanned, "k0")
}

// A majority has allowed and signed a provider's new firmware, and the service reboots on it.
func TestMemberWhoMissedAVoteOnFirmwareIsAsked(t *testing.T) {
	s := apart{openKeptService(t, "tdx", constitutions.Default())}
	s.followFirmware()
	for _, m := range []string{"m0", "m1", "m2"} {
		s.must(os.CopyFS("home-"+m, os.DirFS("state")))
	}
	s.allLook()
	updated, _, measurement := s.updatedTDX(0xf2)
	wantText(t, s.askToJoin(updated), "measurement")
	s.decide("m1", s.propose("m0", "add"+measurement))
	s.stop()
	s.configure = updated.Configure
	s.recoverOn("A", "B", updated.Machine())
	s.does("m1", approveOnce+"--as m1") // the deciding voter
	wantText(t, s.opensAfterAQuestion("m0", "m2"), neverAllowed)
}

// m2 ends its approval of a restore only after the others have opened it, and have banned firmware there.
// The host then offers the ledger from before the restore, on that firmware.
func TestAcceptedLossHidesNoLaterBan(t *testing.T) {
	const anyLoss = "--accept-loss 1000"
	for text, comesEarly := range map[string]bool{isBanned: true, "a key that this ledger lacks": false} {
		t.Run(text, func(t *testing.T) {
			s := newApart(t)
			s.allLook()
			s.backUp("A", "backup")
			s.allLook()
			s.reboot("backup", "B", 'a')
			if comesEarly {
				s.does("m2", approveOnce+"--as m2 "+anyLoss)
			}
			s.approveBy(anyLoss, "m0", "m1")
			s.decide("m1", s.propose("m0", raiseFirmware))
			s.does("m2", approveOnce+"--as m2 "+anyLoss)
			s.does("m2", "status --as m2")
			s.reboot("A", "fork", 'a')
			s.stops("m2", approveOnce+anyLoss, text)
		})
	}
}
