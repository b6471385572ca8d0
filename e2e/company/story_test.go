//go:build e2e && linux

package company

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

const (
	managedService page = "operate/managed-service.md"
	networking     page = "operate/networking.md"
	afterReboot    page = "operate/after-reboot.md"
	vote           page = "govern/vote.md"
	trustFile      page = "govern/trust-file.md"
	tutorial       page = "start/tutorial.md"
)

// Exit codes of synod.
const (
	refused    = 4
	needsVotes = 6
)

// story has the people. Alice and Bob are employees, and only Alice is in the group ops. Carol is an invitee
// without an account, and Dana uses the application.
type story struct {
	*company
	alice, bob, carol, dana *machine
	written                 string // the ID of Dana's transaction before the power cut
}

func TestNetworkLivesInACompany(t *testing.T) {
	c := newCompany(t)
	s := &story{company: c, alice: c.addEmployee("alice"), bob: c.addEmployee("bob"), carol: c.addPerson("carol"), dana: c.addPerson("dana")}
	s.nobodyGetsAroundTheProxy()
	for _, role := range []string{"operator", "member"} {
		s.host.run(managedService.shows(t, "synod server roles add group:ops operator --scope /", "group:ops", "group:/ops", "operator", role))
	}

	s.bobSignsInAndIsRefused()
	s.aliceSignsIn()
	s.aliceCreatesTheNetwork()
	s.carolJoins()
	s.theyVote()
	s.theySetUpKeepers()
	s.danaWrites()
	s.keepersReopenAfterAPowerCut()
	s.danaVerifies()
	s.aliceOpensALinkToThePortal()
	s.aliceLeavesTheGroup()
	s.aliceSignsOut()
}

// nobodyGetsAroundTheProxy checks the setting. Without it, the story would prove nothing about one port.
func (s *story) nobodyGetsAroundTheProxy() {
	const curlCannotConnect, curlIsRefused = 7, 56
	const get = "curl -sS --cacert company-ca.pem -o /dev/null "
	s.carol.run(get + "--fail " + portal + "/portal/")
	s.carol.exits(curlCannotConnect, get+"--noproxy '*' https://"+hostAddress)
	find(s.t, s.carol.exits(curlIsRefused, get+portal+":8500"), "403")
}

// browse returns a command that opens a link in Chromium, and signs in at Keycloak.
func browse(account string, args ...string) string {
	return "node " + testkit.Repo("e2e", "company", "browser.mjs") + " " + account + " " + strings.Join(args, " ")
}

// prepareBank makes a founder's keys, and returns the command that creates the network.
func (s *story) prepareBank(founder *machine) string {
	founder.run(managedService.shows(s.t, "synod member keygen --name member0", "member0", founder.Netns))
	return managedService.shows(s.t, "synod network create bank "+
		"--members '{certificate:member0_cert.pem,identifier:member0,encryption-key:member0_enc_pubk.pem}' "+
		"--node-count 3", "member0", founder.Netns, "--node-count 3", "--node-count 3 --after-reboot keepers")
}

func (s *story) bobSignsInAndIsRefused() {
	s.bob.start("login", managedService.shows(s.t, "synod login --device"))
	link := s.bob.await("login", issuer+`/device\b`)
	code := s.bob.await("login", `\b[A-Z]{4}-[A-Z]{4}\b`)
	s.bob.run(browse("bob", link, code))
	s.bob.await("login", "exit code 0")
	refusal := s.bob.exits(refused, s.prepareBank(s.bob))
	find(s.t, refusal, "Ask an owner .* to give bob@example.com the role operator")
}

func (s *story) aliceSignsIn() {
	find(s.t, s.alice.exits(refused, "synod network list"), "sign in with: synod login")
	out := s.alice.run("BROWSER='" + browse("alice") + "' " + managedService.shows(s.t, "synod login"))
	find(s.t, out, "signed in to "+portal+".*(?i)alice")
}

func (s *story) aliceCreatesTheNetwork() {
	created := s.alice.run(s.prepareBank(s.alice))
	find(s.t, created, "bank: Active at "+bank+"\n")
	s.alice.run(tutorial.shows(s.t, "synod context create notes --network notes --as alice", "notes", "bank"))
	s.alice.run(tutorial.shows(s.t, "synod member activate --as alice"))
	s.alice.run(managedService.shows(s.t, "synod network wait bank --healthy"))
	s.alice.run(trustFile.shows(s.t, "synod trust write") + " --out trust.json")
	s.alice.run(trustFile.shows(s.t, "synod context update bank --policy trust.json"))
}

func (s *story) carolJoins() {
	const checkCode = `check code +([^,\n]+)`
	link := find(s.t, s.alice.run(vote.shows(s.t, "synod network invite bank Carol")), portal+`/portal/invite#\w+`)
	s.carol.profile += "export SYNOD_KEY_PASSPHRASE=only-for-tests\n"
	s.carol.run(vote.shows(s.t, "synod member keygen --name carol --encrypt"))
	accepted := s.carol.run(vote.shows(s.t, "synod network join 'LINK' --as carol --server-ca ca.pem", "LINK", link, "ca.pem", "company-ca.pem"))

	s.carol.send(s.alice, "carol_cert.pem", "carol_enc_pubk.pem")
	proposed := s.alice.run(vote.shows(s.t, "synod member add carol_cert.pem --encryption-key carol_enc_pubk.pem") + " --yes")
	read, heard := find(s.t, accepted, checkCode), find(s.t, proposed, checkCode)
	if read != heard {
		s.t.Fatalf("Carol reads the check code %q, and Alice sees %q", read, heard)
	}

	s.alice.send(s.carol, "trust.json")
	find(s.t, accepted, "synod context create bank --url "+bank+" --policy trust.json --as carol")
	s.carol.run(vote.shows(s.t, "synod context create bank --url https://node0:8000 --policy trust.json --as carol", "https://node0:8000", bank))
	find(s.t, s.carol.run(vote.shows(s.t, "synod network join")), "is active")
}

// theyVote deploys an application and admits Dana. Each needs both members.
func (s *story) theyVote() {
	s.dana.run(tutorial.shows(s.t, "synod user keygen --name dana"))
	s.dana.send(s.alice, "dana_cert.pem")
	s.alice.run(tutorial.shows(s.t, "synod app init notes"))
	for _, propose := range []string{"synod app deploy notes --as alice", "synod user add dana_cert.pem --as alice"} {
		s.alice.exits(needsVotes, tutorial.shows(s.t, propose))
		out := s.carol.run(tutorial.block(s.t, "sh", "synod proposal vote $proposal --as carol"))
		find(s.t, out, `is Accepted \(2 ballots\)`)
	}
}

func (s *story) theySetUpKeepers() {
	for _, member := range []*machine{s.alice, s.carol} {
		member.run(trustFile.shows(s.t, "synod trust write --policy trust.json --out trust.json") + " --url " + bank)
		member.run(afterReboot.shows(s.t, "synod keeper setup --as member0 --dir keeper --url https://127.0.0.1:8000 "+
			"--policy trust.json --host operator", "member0", member.Netns, "https://127.0.0.1:8000", bank) + " --wait 5s")
		member.start("keeper", afterReboot.shows(s.t, "synod keeper run --dir keeper"))
	}
	status := afterReboot.shows(s.t, "synod keeper status --url https://127.0.0.1:8000 --policy trust.json", "https://127.0.0.1:8000", bank)
	s.alice.repeat(status, "they would open the service after a reboot")
}

const note = "note=http://127.0.0.1:8100/app/notes/1\n"

func (s *story) danaWrites() {
	s.alice.send(s.dana, "trust.json")
	s.dana.run(vote.shows(s.t, "synod context create bank --url https://node0:8000 --policy trust.json --as carol",
		"https://node0:8000", bank, "--as carol", "--user dana"))
	s.dana.start("proxy", tutorial.shows(s.t, "synod proxy --listen 127.0.0.1:8100"))
	s.dana.await("proxy", "trusted")
	s.written = s.write("Buy milk")
}

// write returns the ID of a transaction whose commit and receipt Dana's synod proxy has verified.
func (s *story) write(text string) string {
	put := tutorial.shows(s.t, `curl -fsS -X PUT $note --data '{"text": "Buy milk"}' -w '%header{x-ms-ccf-transaction-id}'`, "Buy milk", text)
	return find(s.t, s.dana.run(note+put), `\d+\.\d+$`)
}

// keepersReopenAfterAPowerCut has no command of a person between the boot and the opening.
func (s *story) keepersReopenAfterAPowerCut() {
	s.cutPower()
	s.bootHost()
	for _, member := range []*machine{s.alice, s.carol} {
		member.await("keeper", "the service was recovered, as your trust file allows, and has kept all transactions")
	}
	s.alice.run(managedService.shows(s.t, "synod network wait bank --healthy"))
}

// danaVerifies has only the trust file from before the power cut, and so must follow the keepers' signatures.
func (s *story) danaVerifies() {
	find(s.t, s.dana.run(note+tutorial.shows(s.t, `curl -sS -w '\n' $note`)), `{"text":"Buy milk"}`)
	s.dana.run(trustFile.shows(s.t, "synod trust successions --policy trust.json --out successions.json") + " --url " + bank)
	for _, tx := range []string{s.written, s.write("Buy candles")} {
		s.dana.run(tutorial.shows(s.t, "synod receipt get $tx --out receipt.json", "$tx", tx))
		verify := trustFile.shows(s.t, "synod receipt verify receipt.json --policy trust.json --successions successions.json")
		find(s.t, s.dana.run(verify), "(?m)^verified: .*"+tx)
	}
}

func (s *story) aliceOpensALinkToThePortal() {
	// The script waits until the sign-in has returned to this link, and the page lists Carol.
	s.alice.run(browse("alice", portal+"/portal/networks/bank/members"))
}

// aliceLeavesTheGroup also shows the renewals: Keycloak's ID tokens last ten seconds here, and each refresh token works once.
func (s *story) aliceLeavesTheGroup() {
	show := managedService.shows(s.t, "synod network show bank")
	testkit.Eventually(s.t, patience, "a renewal of Alice's sign-in", func() bool {
		s.alice.run(show)
		return s.events("REFRESH_TOKEN") > 0
	})
	s.removeFromGroup("alice", "ops")
	s.alice.repeat(show, "AuthorizationFailed")
	if s.events("REFRESH_TOKEN_ERROR") > 0 {
		s.t.Error("Keycloak has refused a renewal")
	}
}

func (s *story) aliceSignsOut() {
	show := managedService.shows(s.t, "synod network show bank")
	s.alice.run("cp -r .local/state/synod-logins copy")
	s.alice.run(managedService.shows(s.t, "synod logout"))
	find(s.t, s.alice.exits(refused, show), "sign in with: synod login")

	// Keycloak has revoked the sign-in, so a copy works only until its ID token expires.
	s.alice.run("cp copy/* .local/state/synod-logins")
	s.alice.repeat(show, "cannot renew your sign-in.*invalid_grant")
}
