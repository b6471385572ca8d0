package cli

import (
	"regexp"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
)

// whileKeeperPolls runs a command on a member's machine beside its keeper.
func (s apart) whileKeeperPolls(dir, who, line string) (string, int) {
	k := s.startKeeper(dir)
	defer k.Close()
	var out string
	var code int
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		out, code = s.on(who, line)
	}()
	for {
		select {
		case <-ended:
			return out, code
		default:
			testkit.Must(k.Round(s.t.Context()))
		}
	}
}

func TestVoteForABanSucceedsOnlyIfTheKeeperConfirmsIt(t *testing.T) {
	s := newApart(t)
	for _, m := range []string{"0", "1"} {
		s.does("m"+m, "keeper setup --as m"+m+" --dir k"+m+" --timeout 1m --interval 5s --wait 0s")
	}
	s.does("m2", "keeper setup --as m2 --dir k2 --timeout 1m --interval 10m --wait 0s")
	const confirmed = "has confirmed your vote"

	out, code := s.whileKeeperPolls("k0", "m0", "proposal create --vote --as m0 --action "+raiseFirmware)
	if code != 0 || !strings.Contains(out, confirmed) {
		t.Fatalf("an open vote: got exit code %d and\n%s", code, out)
	}
	id := regexp.MustCompile(`proposal ([0-9a-f]{64})`).FindStringSubmatch(out)[1]
	out, code = s.whileKeeperPolls("k1", "m1", "proposal vote --as m1 "+id)
	if code != 0 || !strings.Contains(out, confirmed) || !strings.Contains(out, "Accepted") {
		t.Fatalf("the deciding vote: got exit code %d and\n%s", code, out)
	}

	// The report of m2's keeper is recent and true, but from before the vote. Another member's keeper does not stand in.
	s.until("^ready", "k2")
	out, code = s.whileKeeperPolls("k0", "m2", "proposal create --vote --as m2 --action "+chips(1))
	for _, want := range []string{"is Open", unconfirmed, "keep it stopped", "synod keeper import"} {
		if code != command.ExitUnverified || !strings.Contains(out, want) {
			t.Errorf("got exit code %d and\n%s\nwant 3 and %q", code, out, want)
		}
	}
	out, code = s.on("m2", `proposal create --vote --as m2 --action add_snp_measurement --arg measurement="`+faultyCode+`"`)
	if code != 0 {
		t.Errorf("a vote without a ban: got exit code %d and\n%s", code, out)
	}
}

// The list of members is the service's word. Here it is true, because the member has revoked the keeper on another machine.
func TestServiceCannotDenyAKeeperThatThisMachineHasSetUp(t *testing.T) {
	s := newApart(t)
	s.does("m0", "keeper setup --as m0 --dir k0 --timeout 1m --interval 10m --wait 0s")
	s.does("m1", "keeper revoke --as m0")
	out, code := s.on("m0", "proposal create --vote --as m0 --action "+raiseFirmware)
	if !isOnlyUnconfirmed(out, code) || !strings.Contains(out, "synod keeper revoke") {
		t.Errorf("got exit code %d and\n%s\nwant 3, and the way out", code, out)
	}
	s.does("m0", "keeper revoke --as m0")
	out, code = s.on("m0", "proposal create --vote --as m0 --action "+chips(1))
	if code != 0 {
		t.Errorf("after the revocation: got exit code %d and\n%s", code, out)
	}
}
