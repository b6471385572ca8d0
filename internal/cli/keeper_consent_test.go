package cli

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/member/candidate"
	"synod/internal/member/pemfile"
)

// A majority's succession says which service goes on, but not which code may get another member's share.
func TestKeeperTakesNoCodeFromOthersRecovery(t *testing.T) {
	s := newKeptService(t, "snp", "")
	s.reboot("A", "B", 'b')
	s.run(0, "attest policy "+s.urls[0]+" --out theirs.json", "")
	theirs := " --policy theirs.json --previous-identity A/cert.pem"
	theirs += s.run(command.ExitUnverified, "recovery open --as m0 --as m1"+theirs, `(?s)a keeper that does not report.*never allowed.*( --accept-changes \w+)`)[1]
	s.run(0, "recovery open --as m0 --as m1"+theirs, "")
	s.run(0, "recovery share submit --as m0"+theirs, "")
	s.run(0, "recovery share submit --as m1"+theirs, hasSigned)
	s.run(0, "trust sign --as m0 --policy theirs.json", hasSigned)

	s.until("^blocked.*kind code", "k2")
	s.run(0, "recovery status", "not signed by m2")
	s.reboot("B", "C", 'b')
	s.holdsBack("^blocked.*kind code", "k2")
	s.run(0, "keeper accept --dir k2 --url "+s.urls[0], "your keeper would have refused")
	s.until("has voted", "k2")
}

func TestKeeperDropsAHostThatWasRemoved(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.run(0, "keeper setup --as m2 --dir k2 --timeout 1m --wait 0s --policy A.json --host m0_cert.pem --host m1_cert.pem", "")
	host := testkit.Must(new(pemfile.Keyring).Signer("m0")).ID()
	s.run(0, "proposal create --vote --as m1 --as m2 --action remove_member --arg member_id="+string(host), "Accepted")
	s.run(0, "proposal create --vote --as m1 --as m2 --action trigger_ledger_chunk", "Accepted") // follows the rekey
	s.until("^blocked.*no host", "k1")
	s.until("^ready", "k2")

	for _, dir := range []string{"k1", "k2"} { // or they would stop at the member's return
		s.run(0, "keeper accept --dir "+dir+" --lift member:"+string(host), "")
	}

	// A virtual node can serve any statement. An honest one takes it only from a member.
	s.stop()
	s.startRecovery("A", "B", 'a')
	s.run(0, "member add m0_cert.pem --as m1 --as m2", "")
	s.run(0, "keeper vouch --as m0", "")
	s.holdsBack("^blocked.*no host", "k1")
	s.holdsBack("^recovering.*trusts to sign the new key", "k2")
	s.run(0, "keeper vouch --as m1", "")
	s.until("has voted", "k2")
}

// The node would refuse the share, but only after it has got it.
func TestRevokedKeeperSendsNothingToARecovery(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	s.run(0, "keeper revoke --as m0", "")
	s.until("^blocked: the service refuses the keeper's key", "k0")
	s.reboot("A", "B", 'a')
	s.holdsBack("^blocked: the service refuses the keeper's key", "k0")
	s.until("^ready", "k1", "k2")
	s.run(0, "keeper setup --as m0 --dir k0 --timeout 1m --policy A.json --host m0_cert.pem", "the keeper is ready")
}

func TestOneMemberCannotStallKeepersWithASimilarProposal(t *testing.T) {
	s := newKeptService(t, "virtual", "")
	// Under the built-in constitutions, other line breaks do no harm. The members' own may compare the text.
	const opens = "ccf.node.transitionServiceToOpen("
	strict := strings.Replace(constitutions.Default(), opens, `if (args.next_service_identity !== serviceInfo().cert) throw new Error("another text");`+opens, 1)
	s.must(os.WriteFile("strict.js", []byte(strict), 0o600))
	s.pass("set_constitution --arg constitution=@strict.js")
	s.until("^ready", "k0", "k1")
	s.reboot("A", "B", 'a')
	cl := testkit.Must(candidate.Reach(t.Context(), s.urls[0]))
	defer cl.Close()
	lost := testkit.Must(client.ServiceIDOf(testkit.Must(os.ReadFile("A/cert.pem"))))
	body := testkit.Must(candidate.OpeningBody(t.Context(), cl, lost))
	// With this line break the proposal counts as equal, but it fails at the deciding ballot.
	similar := bytes.Replace(body, []byte("-----BEGIN"), []byte(`\n-----BEGIN`), 1)
	testkit.Must(client.NewMember(cl, testkit.Must(new(pemfile.Keyring).Signer("m2"))).Propose(t.Context(), similar))
	equal := testkit.Must(candidate.EqualProposals(t.Context(), cl, body))
	if len(equal) != 1 {
		t.Fatalf("got %d equal proposals, want the similar one: keepers would not try it", len(equal))
	}
	s.until("has voted", "k0")
	s.until("the last step in the recovery has failed", "k1")
	isOwn := func(p client.Proposal) bool { return string(p.Proposer) == idOfKey("m1") }
	if !slices.ContainsFunc(testkit.Must(candidate.EqualProposals(t.Context(), cl, body)), isOwn) {
		t.Fatal("the keeper whose ballot has failed has not made its own proposal")
	}
	s.until("^ready", "k0", "k1")
}
