package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/member/candidate"
	"synod/internal/member/monitor"
	"synod/internal/member/seats"
	"synod/internal/member/state"
	"synod/internal/node/config"
)

// seatedService is a keptService with the seats a, b and c, whose hosts are the members ha, hb and hc. Only the
// seat a has a node. Copies of its ledger stand for the disks of the others.
type seatedService struct {
	*keptService
	stops map[string]func() // by directory
}

func newSeatedService(t *testing.T, platform string) *seatedService {
	t.Helper()
	s := &seatedService{keptService: openKeptService(t, platform, constitutions.Seats()), stops: map[string]func(){}}
	s.stops["A"] = s.stop
	var actions []client.Action
	for _, seat := range []string{"a", "b", "c"} {
		s.run(0, "member keygen --enc-key=false --curve secp256r1 --name h"+seat, "")
		cert := string(testkit.Must(os.ReadFile("h" + seat + "_cert.pem")))
		actions = append(actions, client.Action{Name: "set_member", Args: map[string]any{"cert": cert, "member_data": seats.HostData(seat)}}, s.setSeat(seat, ""))
	}
	s.propose("--as m0 --as m1", append(actions, s.setSeat("a", s.nodeID()))...)
	s.run(0, "member activate --as ha --as hb --as hc --charter none", "")
	s.run(0, "trust write --out A.json", "")
	policy := "A.json"
	if platform != "virtual" {
		policy = "policy.json"
		s.pass("set_bound_shares --arg bound=true")
		s.run(0, "attest policy "+s.urls[0]+" --out policy.json", "")
	}
	for i := range 2 {
		s.run(0, fmt.Sprintf("keeper setup --as m%d --dir k%[1]d --timeout 1m --interval 1m --wait 0s --policy %s", i, policy), "the keeper is ready")
	}
	return s
}

func (s *seatedService) setSeat(seat string, node synod.NodeID) client.Action {
	cert := testkit.Must(identity.ParseCertPEM(testkit.Must(os.ReadFile("h" + seat + "_cert.pem"))))
	return seats.SetAction(seat, identity.MemberIDOf(cert.Raw), true, node)
}

func (s *seatedService) nodeID() synod.NodeID {
	var self struct {
		ID synod.NodeID `json:"node_id"`
	}
	testkit.Must(s.dial().Get(s.t.Context(), "/node/network/nodes/self", &self))
	return self.ID
}

func (s *seatedService) propose(as string, actions ...client.Action) {
	s.t.Helper()
	s.must(os.WriteFile("proposal.json", testkit.Must(client.ProposalBody(actions...)), 0o600))
	s.run(0, "proposal create proposal.json --vote "+as, "Accepted")
}

// offer does a host's part after the loss of the quorum, and returns the URL of its node, which keepers then ask.
func (s *seatedService) offer(seat, from, dir string) string {
	s.t.Helper()
	url := s.recoverInSeat(seat, from, dir)
	s.run(0, "keeper vouch --as h"+seat, "has signed the new key of the recovery")
	return url
}

// recoverInSeat is offer without the host's signature.
func (s *seatedService) recoverInSeat(seat, from, dir string) string {
	s.t.Helper()
	urls := s.urls
	s.must(os.WriteFile("seat.json", testkit.Must(json.Marshal(map[string]string{"seat": seat})), 0o600))
	s.adjust = func(_ string, cfg *config.Config) { cfg.NodeDataFile = "seat.json" }
	s.startRecovery(from, dir, 'a')
	s.stops[dir], s.address = s.stop, ""
	url := s.urls[0]
	s.urls = append(urls, url)
	since := time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)
	s.propose("--as h"+seat, client.Action{Name: "fill_seat", Args: map[string]any{"seat": seat, "node_id": s.nodeID(), "valid_from": since}})
	return url
}

// use sends the next commands to the node in dir.
func (s *seatedService) use(url, dir string) {
	s.env["SYNOD_URL"], s.env["SYNOD_SERVICE_CERT"] = url, dir+"/cert.pem"
}

// commitUnseen commits a transaction that no keeper and no member's anchor has.
func (s *seatedService) commitUnseen() synod.TxID {
	s.t.Helper()
	s.env["XDG_STATE_HOME"] = "elsewhere"
	s.pass("trigger_snapshot")
	s.env["XDG_STATE_HOME"] = "state"
	return testkit.Must(state.NewestRoot(s.t.Context(), s.dial())).TxID
}

func (s *seatedService) dial() *client.Client {
	cl := testkit.Must(candidate.Reach(s.t.Context(), s.env["SYNOD_URL"]))
	s.t.Cleanup(cl.Close)
	return cl
}

func (s *seatedService) hasCommitted(tx synod.TxID) {
	s.t.Helper()
	s.must(s.dial().WaitCommitted(s.t.Context(), tx))
}

// follow wants the keepers to follow the node in use, and that to have a transaction.
func (s *seatedService) follow(tx synod.TxID) {
	s.t.Helper()
	got, want := monitor.Fingerprint(s.round("k0").Poll.Verified), testkit.Must(client.ServiceIDOf(s.dial().ServiceCertificate()))
	if got != want {
		s.t.Fatalf("the keeper follows %s, want %s", got, want)
	}
	s.hasCommitted(tx)
}

func TestKeepersWaitForTheHostWithAllCommits(t *testing.T) {
	s := newSeatedService(t, "snp")
	var polled monitor.State
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile("k0/monitor.json")), &polled))
	if len(polled.VotingSeats()) != 1 {
		t.Errorf("the keeper has seen the voting seats %v, want a", polled.VotingSeats())
	}
	s.backUp("A", "lagging")
	committed := s.commitUnseen()
	s.stop()
	own := s.urls[0]

	// The first host to boot loses its power again, and so has a later view than the longest ledger.
	s.offer("b", "lagging", "B0")
	s.stops["B0"]()
	s.offer("b", "B0", "B")
	s.holdsBack("^recovering.*ledgers of more seats: a, c$", "k0", "k1")
	s.offer("c", "lagging", "C")
	s.holdsBack("^recovering.*ledgers of more seats: a$", "k0", "k1") // a majority of the seats, but not of the voters

	// No --url has the address of the seat a any more.
	s.address = strings.TrimPrefix(own, "https://")
	s.offer("a", "A", "A2")
	s.urls = s.urls[1 : len(s.urls)-1]
	s.until("^ready", "k0", "k1")
	s.follow(committed)
}

func TestKeeperRemembersOffers(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.backUp("A", "lagging")
	committed := s.commitUnseen()
	s.stop()
	s.offer("b", "A", "B")
	s.holdsBack("^recovering.*ledgers of more seats: a, c$", "k0", "k1")
	s.stops["B"]()
	s.offer("a", "lagging", "A2")
	s.offer("c", "lagging", "C")
	s.holdsBack("^recovering.*the seat b to offer its ledger again", "k0", "k1")
	s.ahead = time.Hour
	s.holdsBack("^blocked.*the seat b to offer its ledger again", "k0")

	// The offers that are gone still count as seen.
	s.stops["A2"]()
	s.stops["C"]()
	s.offer("b", "B", "B2")
	s.until("^ready", "k0", "k1")
	s.follow(committed)

	// In the next outage, they do not. But the offer of a host who has missed the recovery does.
	s.stop()
	url := s.offer("b", "B2", "B3")
	s.until("^recovering.*ledgers of more seats: a, c$", "k0", "k1")
	s.offer("c", "lagging", "stale")
	s.until("^ready", "k0", "k1")
	s.use(url, "B3")
	s.follow(committed)
}

// Only on hardware does a change since the last poll make an offer fail. The next test needs that too.
func TestKeeperJudgesOffersThatFailItsCheck(t *testing.T) {
	s := newSeatedService(t, "snp")
	s.backUp("A", "cut")
	s.pass("trigger_snapshot")
	s.until("^ready", "k0", "k1")
	s.backUp("A", "polled")
	s.pass(addsUser)
	s.stop()

	s.offer("b", "A", "changed")
	s.until("^recovering.*no offered ledger passes the keeper's check.*seats a, c$", "k0")
	url := s.offer("a", "polled", "A2")
	s.holdsBack(`^recovering.*seats: b \(whose longer ledger fails the keeper's check\), c$`, "k0")
	s.offer("c", "cut", "short")
	s.until("has voted", "k0")
	s.use(url, "A2")
	s.run(0, "proposal list --state open", "Open")
}

func TestKeeperCallsOnlyAboutTheLongestOffer(t *testing.T) {
	s := newSeatedService(t, "snp")
	s.backUp("A", "cut")
	s.pass("trigger_snapshot")
	s.until("^ready", "k0", "k1")
	s.pass(addsUser)
	s.stop()

	// A node responds a moment before its host has vouched for it.
	s.startRecovery("cut", "early", 'a')
	s.until("^recovering.*no offered ledger passes the keeper's check.*seats a, b, c$", "k0")
	s.stop()
	s.offer("a", "cut", "A2")
	s.offer("b", "A", "B")
	s.offer("c", "cut", "C")
	s.until("^blocked.*users", "k0")
}

func TestKeeperFollowsMembersWhoHaveVotedAnOfferOpen(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.backUp("A", "lagging")
	s.commitUnseen()
	s.stop()
	url := s.offer("b", "lagging", "B")
	s.run(0, "recovery open --as m1 --as m2 --policy A.json", "waits for recovery shares")
	s.offer("c", "A", "C")
	s.holdsBack("^recovering.*ledgers of more seats: a$", "k0")
	s.use(url, "B")
	s.run(0, "recovery status", "shares: 0 of 2")
	s.stops["C"]()
	s.until("^ready", "k0", "k1")
}

func TestKeeperFollowsTheMajorityPastALongerOffer(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.run(0, "keeper setup --as m2 --dir k2 --timeout 1m --interval 1m --wait 0s --policy A.json", "")
	s.until("^ready", "k0", "k1")
	s.backUp("A", "lagging")
	s.commitUnseen()
	s.stop()
	s.offer("c", "lagging", "C")
	s.offer("b", "A", "B")
	s.offer("a", "lagging", "A2")
	s.until("has voted", "k0")

	all := s.urls
	s.urls = []string{all[1], all[3]} // the others cannot reach the longer offer
	s.until("^ready", "k1", "k2")
	s.urls = all
	s.until("^ready", "k0")
}

func TestKeeperFollowsTheSeats(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.run(0, "keeper setup --as m0 --dir k0 --timeout 1m --wait 0s --policy A.json --host operator", "--host has no effect")
	s.pass("remove_seat --arg seat=b")
	s.pass("remove_seat --arg seat=c")
	s.until("^ready", "k0", "k1")

	// The host of b is still a member, so only the seats change.
	s.propose("--as m1 --as m2", s.setSeat("b", ""))
	s.until("^ready", "k0", "k1")

	s.stop()
	s.startRecovery("A", "removed", 'a')
	s.run(0, "keeper vouch --as hc", "")
	s.until("^recovering.*trusts to sign the new key", "k0", "k1")
	s.offer("a", "A", "A2")
	s.holdsBack("^recovering.*ledgers of more seats: b$", "k0")
	s.offer("b", "A", "B")
	s.until("^ready", "k0", "k1")
}

func TestApproveDoesNotCountABackupAsItsHostsLedger(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.run(0, "trust sign --as m2", "")
	own := s.urls[0]
	s.backUp("A", "lagging")
	s.commitUnseen()
	s.stop()
	short := s.offer("b", "lagging", "B")

	s.address = strings.TrimPrefix(own, "https://")
	s.recoverInSeat("a", "lagging", "A2")
	host := testkit.Must(identity.ParseCertPEM(testkit.Must(os.ReadFile("ha_cert.pem"))))
	for _, statement := range testkit.Must(seats.BackupStatements(t.Context(), s.dial(), host)) {
		testkit.Must(s.memberAt("A2", "ha").SubmitSuccession(t.Context(), statement))
	}
	s.use(short, "B")
	s.run(0, "recovery offers", `a +`+own+` +- +offers a backup`)
	s.run(command.ExitUndecided, "recovery approve --as m2 --policy A.json --no-wait", "Ledgers are missing from a, c")
}

func TestApproveComparesTheOffers(t *testing.T) {
	s := newSeatedService(t, "virtual")
	s.run(0, "trust sign --as m2", "")
	own := s.urls[0]
	s.backUp("A", "lagging")
	committed := s.commitUnseen()
	s.stop()
	const approve = "recovery approve --as m2 --policy A.json --no-wait"

	short := s.offer("b", "lagging", "B")
	s.run(command.ExitUndecided, approve, "Ledgers are missing from a, c")
	s.run(0, "recovery offers", `a +`+own+` +- +no response\nb +`+short+` +\d+\.\d+ +Recovering, longest\nc +- +- +no address`)
	s.address = strings.TrimPrefix(own, "https://")
	s.offer("a", "A", "A2")
	s.use(short, "B")
	s.run(command.ExitUnverified, approve, `the seat "a" offers a longer one at `+own)
	s.run(0, "recovery offers -o json", `"seat": "a",[^}]*"longest": true`)
	s.run(1, approve+" --without-seat x", "no such seat")
	s.run(command.ExitUndecided, approve+" --without-seat a", "Ledgers are missing from c")
	s.run(0, "recovery status", "service: Recovering")
	if strings.Contains(s.run(0, "proposal list --state open -o json", "(?s).*")[0], `"Open"`) {
		t.Fatal("got an open proposal, want no vote for the shorter ledger")
	}

	// The lost service knew no address of b or c.
	s.use(own, "A2")
	s.run(command.ExitUndecided, approve, "Ledgers are missing from b, c")
	// No other host joins, so the original could still take the writes.
	const restore = " --replace-original --timeout 30s"
	s.run(command.ExitUndecided, approve+restore+" --as m1 --without-seat b --without-seat c", "waiting for the other hosts to join")
	s.run(command.ExitUndecided, approve+restore, "(?s)whether its host offers a backup.*waiting for the other hosts to join")
	s.run(0, approve, "needs nothing more from you")
	s.hasCommitted(committed)
}

func TestActivationBesideSeatsSuggestsAMissingKeeper(t *testing.T) {
	s := newSeatedService(t, "virtual")
	out := s.run(0, "member activate --as m0 --as m2 --as ha --charter none", `(?s).*synod keeper setup --as m2 --dir keeper.*`)[0]
	if strings.Count(out, "synod keeper setup") != 1 {
		t.Errorf("a member with a keeper, or a host, is told to set one up:\n%s", out)
	}
}
