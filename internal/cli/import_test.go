package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/member/state"
	"synod/internal/store/wholefile"
)

// forget removes some fields from each file of a service in a home.
func (c *consortium) forget(home string, fields ...string) {
	for _, file := range testkit.Must(filepath.Glob(state.In(home).ServiceFile("*"))) {
		var content map[string]json.RawMessage
		c.must(json.Unmarshal(testkit.Must(os.ReadFile(file)), &content))
		for _, field := range fields {
			delete(content, field)
		}
		c.must(wholefile.WriteJSON(file, content))
	}
}

// fileOf returns somebody's file of the service whose node has a directory.
func fileOf(home, dir string) string {
	return state.In(home).ServiceFile(testkit.Must(trusted.FirstFingerprint(dir + "/cert.pem")))
}

func TestNewDeviceNeedsOnlyTheNewestFile(t *testing.T) {
	s := newApart(t)
	s.pass(chips(1, 2))
	s.allLook()
	s.decide("m1", s.propose("m0", chips(1)))
	s.allLook()
	s.stop()
	s.recoverOn("A", "B", s.onChip(1))
	s.opensUnasked("m0", "m1")
	s.allLook()
	s.must(os.Rename("home-m0", "lost"))
	s.stop()

	s.recoverOn("B", "C", s.onChip(1))
	out, code := s.on("m0", approveOnce+"--as m0")
	if code != command.ExitUnverified || !strings.Contains(out, neverAllowed) {
		t.Fatalf("without a baseline: got exit code %d and %s, want a question", code, out)
	}
	s.env["XDG_STATE_HOME"] = "home-m0"
	s.run(0, "recovery import "+fileOf("lost", "B"), "bans in force: .*"+chip(2))
	s.stop()

	// The host may also offer the ledger of the earlier key, of which this device has no file.
	for from, to := range map[string]string{"A": "D", "B": "E"} {
		s.recoverOn(from, to, s.onChip(2))
		out, code = s.on("m0", approveOnce+"--as m0")
		if code != command.ExitUnverified || !strings.Contains(out, isBanned) {
			t.Errorf("ledger %s: got exit code %d and %s, want the ban", from, code, out)
		}
		s.stop()
	}
	s.recoverOn("B", "F", s.onChip(1))
	s.opensUnasked("m0", "m1")
}

// The members vote while the keepers are stopped, and the host then offers the ledger from before the vote.
func TestStoppedKeeperImportsABan(t *testing.T) {
	s := newApart(t)
	s.pass(chips(1, 2))
	s.setUpKeepers()
	s.backUp("A", "backup")
	s.propose("m0", chips(1))
	s.stop()

	s.must(os.WriteFile("other.json", []byte(`{"version": 2, "service_key": "`+strings.Repeat("a", 64)+`"}`), 0o600))
	s.run(command.ExitFailed, "keeper import other.json --dir k0", "the file of another service")
	s.run(0, "keeper import "+fileOf("home-m0", "A")+" --dir k0", "undecided votes: 1; bans in force: .*"+chip(2))
	s.must(os.RemoveAll("home-m0"))
	s.recoverOn("backup", "B", s.onChip(2))
	s.holdsBack("^blocked.*"+isBanned, "k0")
}

func TestKeeperDropsAnImportedVoteOnceItIsDecided(t *testing.T) {
	s := newApart(t)
	s.setUpKeepers()
	id := s.propose("m0", chips(1))
	s.run(0, "keeper import "+fileOf("home-m0", "A")+" --dir k0", "undecided votes: 1")
	s.decide("m1", id)
	s.until("^ready", "k0")
	seen := testkit.Must(state.In("k0").Seen(testkit.Must(trusted.FirstFingerprint("A/cert.pem"))))
	if len(seen.Votes) != 0 || len(seen.Baseline.InForce()) == 0 {
		t.Errorf("got the votes %v and the bans %v, want only the ban", seen.Votes, seen.Baseline.InForce())
	}
}
