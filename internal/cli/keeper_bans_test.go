package cli

import (
	"regexp"
	"testing"
	"time"

	"synod/internal/crypto/attest/simulated"
)

// The ban of a grace period names only its TCB date, so no ban expresses this vote.
func TestKeeperKeepsToItsMembersEndOfAGracePeriod(t *testing.T) {
	period := func(days int) string {
		return "set_tdx_grace_period --arg tcb_date=" + simulated.TCBDate + " --arg until=" + time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly)
	}
	s := newKeptService(t, "tdx", "")
	s.intel = simulated.Collateral{Evaluation: 20, Status: "OutOfDate"}
	s.pass(period(10))
	s.votes("proposal create --vote --as m0 --action "+period(-1), "is Open")
	s.until("^ready", "k0")
	s.reboot("A", "B", 'a')
	s.holdsBack("^blocked.*you have voted", "k0")
}

// The keeper has lifted the first ban, and the host prevents its poll after the second vote.
func TestKeepersLiftCoversNoLaterVote(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	id := s.propose("m0", raiseFirmware)
	s.until("^ready", "k0")
	s.does("m0", "proposal withdraw --as m0 "+id)
	s.run(0, "keeper accept --dir k0 --lift 00a00f11:dc19000000000004", "")
	s.until("^ready", "k0")

	s.propose("m0", raiseFirmware)
	s.reboot("A", "B", 'a')
	s.env["XDG_STATE_HOME"], s.sameUser = "home-m0", true
	s.holdsBack("^blocked.*you have voted", "k0")
}

// The member has never seen the code allowed, and its keeper has never seen it removed. A node on broken firmware would
// not report the ban, so the refusal must not rest on the node's word.
func TestKeeperKeepsToItsMembersLaterJoinPolicy(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	measurement := `--arg measurement="` + faultyCode + `"`
	s.pass("add_snp_measurement " + measurement)
	s.until("^ready", "k0")
	s.pass("remove_snp_measurement " + measurement)
	s.does("m0", "status --as m0")
	s.reboot("A", "B", 'b')
	s.env["XDG_STATE_HOME"], s.sameUser = "home-m0", true
	s.holdsBack("^blocked.*"+isBanned+" or its code: the measurement", "k0")
}

// Only the keeper on the member's machine has seen the ban.
func TestMemberCanLiftABanOfItsKeeper(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	s.decide("m1", s.propose("m0", raiseFirmware))
	s.until("^ready", "k2")
	s.reboot("A", "B", 'a')
	refusal, _ := s.on("m2", approveOnce+"--as m2")
	wantText(t, refusal, isBanned)
	s.does("m2", regexp.MustCompile(`recovery lift \S+`).FindString(refusal))
	s.stops("m2", approveOnce, neverAllowed)
}
