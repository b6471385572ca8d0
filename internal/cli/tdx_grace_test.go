package cli

import (
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
)

// TestKeepersRecoverInAGracePeriod has Intel's TCB update arrive while the service is down.
func TestKeepersRecoverInAGracePeriod(t *testing.T) {
	day := func(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }
	s := newKeptService(t, "tdx", "")
	s.intel = simulated.Collateral{Evaluation: 20, Status: "OutOfDate"}
	s.pass("set_tdx_grace_period --arg tcb_date=" + simulated.TCBDate + " --arg until=" + day(10))
	s.until("^ready", "k0", "k1", "k2")
	s.run(command.ExitUnverified, "identity verify --policy policy.json", "the service admits firmware on Intel TDX that is out of date")

	s.reboot("A", "B", 'a')
	s.run(command.ExitUnverified, "recovery share submit --as m0 --previous-identity A/cert.pem --policy policy.json", "no grace period accepts")
	s.until("^ready", "k0", "k1")
	s.run(0, "status", "the grace period for Intel TDX ends on "+day(10))

	s.run(0, "attest policy "+s.urls[0]+" --out grace.json", "that lack the security fixes from after "+simulated.TCBDate)
	s.run(0, "identity verify --policy grace.json", "(?s)ok +fresh.*warning: .*the firmware is out of date.*policy file ends on.*\nverified: ")
	policy, err := os.ReadFile("grace.json")
	s.must(err)
	s.must(os.WriteFile("ended.json", []byte(strings.Replace(string(policy), day(10), day(0), 1)), 0o600))
	s.run(command.ExitUnverified, "identity verify --policy ended.json", "the grace period ended on")

	s.pass("remove_tdx_grace_period")
	s.until("^ready", "k0")
	s.run(0, "status", "Intel's collateral .evaluation 20. has the node's firmware as out of date")
	s.reboot("B", "C", 'a')
	s.holdsBack("^blocked.*no grace period accepts", "k0")
}
