package cli

import (
	"crypto/sha512"
	"fmt"
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
)

// followFirmware writes trust.json, which follows firmware, and pinned.json, which does not.
func (s *keptService) followFirmware() {
	s.t.Helper()
	s.run(0, "attest policy "+s.urls[0]+" --out recorded.json", "")
	s.run(1, "trust write --policy recorded.json --follow-firmware --out trust.json", "only a policy with images")
	s.must(os.WriteFile("policy.json", []byte(s.withImages("recorded.json")), 0o600))
	s.run(0, "trust write --policy policy.json --out pinned.json", "")
	s.run(0, "trust write --policy pinned.json --follow-firmware --out trust.json", "can sign new firmware")
}

// updatedTDX returns a machine with the service's image on other firmware, the name of that firmware, and the
// arguments of the actions for its measurement.
func (s *keptService) updatedTDX(mrtd byte) (g *fakesnp.TDX, firmware, measurement string) {
	g = testkit.Must(fakesnp.NewTDX(s.root, simulated.TD{MRTD: [48]byte{mrtd}, RTMR: [4][48]byte{{}, {'a'}, {2}, {3}}, Version: 5}))
	return g, fmt.Sprintf("%x", [96]byte{mrtd}), fmt.Sprintf("_tdx_measurement --arg measurement=%x", g.Measurement())
}

// proposeUnread returns the ID of a new proposal, and forgets that this machine has seen its text.
func (s *keptService) proposeUnread(flags string) string {
	s.t.Helper()
	id := s.run(0, "proposal create -o json --as m0 "+flags, `"proposal_?[iI]d": *"(\w+)"`)[1]
	s.forget("state", "proposals")
	return id
}

func TestClientsSurviveAnUpdateOfTheFirmware(t *testing.T) {
	s := openKeptService(t, "tdx", constitutions.Default())
	s.pass("set_bound_shares --arg bound=true")
	s.followFirmware()

	// The second voter has not read the proposal, and relies on the first one's signature.
	updated, firmware, measurement := s.updatedTDX(0xf2)
	wantText(t, s.askToJoin(updated), "measurement")
	id := s.proposeUnread("--vote --action add" + measurement)
	s.run(0, "proposal vote --as m1 --policy trust.json "+id, "(?s)has signed the firmware "+firmware+".*Accepted")
	s.run(0, "member list --policy trust.json", "")
	s.run(0, "identity verify --policy trust.json", "\nverified: ")
	s.run(0, "identity audit --policy trust.json", "")
	s.run(0, "monitor --once --dir monitor --policy trust.json", "verified up to")
	s.run(command.ExitUnverified, "member list --policy pinned.json", "which the policy does not allow")

	// Nobody has read this one, so only the service says which firmware it allows.
	unread, lacking, removed := s.updatedTDX(0xf3)
	wantText(t, s.askToJoin(unread), "measurement")
	id = s.proposeUnread("--action add" + removed)
	s.run(0, "proposal vote --as m0 --as m1 "+id, "(?s)you have not read this proposal.*Accepted")
	s.run(command.ExitUnverified, "member list --policy trust.json", "synod trust status shows missing signatures")
	s.run(command.ExitUsage, "trust sign --as m0 --firmware f3", "want MRTD and then RTMR0")
	s.run(0, "trust sign --as m0 --policy trust.json --firmware "+lacking, "has signed the firmware")
	s.run(command.ExitUnverified, "trust status --policy trust.json", "has 1 of the 2 signatures.*synod trust sign --firmware "+lacking)
	s.run(0, "trust sign --as m2 --firmware "+lacking, "has signed the firmware")
	s.run(0, "trust sign --as m2 -o json --firmware "+lacking, `"new_statements": *0`)
	s.run(0, "trust status --policy trust.json", "signed: firmware "+lacking)

	// A new file keeps what was signed, and ends what was removed.
	s.pass("remove" + removed)
	s.run(0, "trust write --policy trust.json --out renewed.json", "")
	renewed := testkit.Must(command.ReadPolicy(&command.Env{}, "renewed.json"))
	if signed := renewed.FollowFirmware.Signed; len(signed) != 1 || signed[0].Value != firmware || !strings.HasPrefix(lacking, renewed.TDXEarlier.Firmware[0].MRTD) {
		t.Errorf("got %v as signed and %v as earlier, want f2 and f3", signed, renewed.TDXEarlier)
	}
	s.run(0, "member list --policy renewed.json", "")

	// A keeper that is set up now has the signed firmware, but not the removed one.
	s.run(0, "keeper setup --as m2 --dir k2 --timeout 1m --interval 1m --wait 0s --policy trust.json", "the keeper is ready")
	kept := testkit.Must(command.ReadPolicy(&command.Env{}, "k2/policy.json")).TDX.Firmware
	if len(kept) != 2 || !strings.HasPrefix(firmware, kept[1].MRTD) {
		t.Errorf("got %v for the keeper, want f1 and f2", kept)
	}

	// The host recovers on the removed firmware, whose signatures it still has, and then on the allowed one.
	recoverOn := func(dir string, g *fakesnp.TDX) {
		s.stop()
		s.must(os.CopyFS(dir+"/ledger", os.DirFS("A/ledger")))
		s.configure = g.Configure
		s.stop = s.node(dir, `"type": "Recover", "recover": {"previous_service_identity_file": "A/cert.pem"}`, g.Machine())
	}
	recoverOn("R", unread)
	s.run(command.ExitUnverified, "recovery approve --as m0 --service-cert R/cert.pem --policy trust.json", isBanned)
	recoverOn("B", updated)
	const approve = "recovery approve --as m0 --as m1 --service-cert B/cert.pem --policy "
	s.run(command.ExitUnverified, approve+"pinned.json", "other firmware")
	s.run(0, approve+"trust.json", "")
	s.run(0, "member list --policy trust.json", "")
	s.run(0, "member list --policy renewed.json", "")

	// After a recovery too, a missing signature is no reason to give the trust file up.
	_, _, measurement = s.updatedTDX(0xf4)
	id = s.proposeUnread("--service-cert B/cert.pem --action add" + measurement)
	s.run(0, "proposal vote --as m0 --as m1 --service-cert B/cert.pem "+id, "Accepted")
	out := s.run(command.ExitUnverified, "trust status --policy trust.json", "(?s).*admits the measurement.*")[0]
	if strings.Contains(out, command.NewTrustFileHint) {
		t.Errorf("got the advice for a restore:\n%s", out)
	}
}

func TestMembersSignAzuresFirmwareBeforeAnyNodeHasIt(t *testing.T) {
	s := openKeptService(t, "azure", constitutions.Default())
	s.followFirmware()
	firmware := fmt.Sprintf("%x", [48]byte{0xf2})
	add := fmt.Sprintf("--action add_azure_cvm_measurement --arg measurement=%x", sha512.Sum384([]byte{0: 0xf2, 48: 'a', 143: 0}))
	id := s.run(0, "proposal create -o json --as m0 "+add, `"proposal_?[iI]d": *"(\w+)"`)[1]
	s.run(0, "proposal vote --as m0 "+id, "neither a node's evidence nor your policy shows which firmware")

	pinned := string(testkit.Must(os.ReadFile("pinned.json")))
	own := strings.Replace(pinned, `"firmware": [`, `"firmware": [{"value": "`+firmware+`"},`, 1)
	s.must(os.WriteFile("own.json", []byte(own), 0o600))
	s.run(0, "proposal vote --as m1 --policy own.json "+id, "(?s)has signed the firmware "+firmware+".*Accepted")
	s.run(command.ExitUnverified, "member list --policy trust.json", "synod trust status shows missing signatures")
	// This signature adds to that of the vote.
	s.run(0, "trust sign --as m0 --firmware "+firmware, "has signed the firmware")
	s.run(0, "member list --policy trust.json", "")
}

func TestProposerSignsFirmwareThatNeedsNoBallot(t *testing.T) {
	s := openKeptService(t, "tdx", constitutions.Sandbox())
	s.followFirmware()
	updated, firmware, measurement := s.updatedTDX(0xf2)
	wantText(t, s.askToJoin(updated), "measurement")
	s.run(0, "proposal create --vote --as m0 --as m1 --action add"+measurement, "has signed the firmware "+firmware)
	s.run(0, "member list --policy trust.json", "")
}
