package cli

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/client"
	"synod/constitutions"
	"synod/internal/cli/command"
	"synod/internal/consortium/signing"
	"synod/internal/consortium/tally"
	"synod/internal/crypto/trusted"
	"synod/internal/govwire"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/member/candidate"
	"synod/internal/member/pemfile"
	"synod/internal/member/records"
	"synod/internal/member/state"
	"synod/internal/node/tee"
	"synod/internal/trust/evidence"
)

// lineage is a service of the members m0, m1 and m2 through its recoveries. Each key has a directory
// with its ledger and certificate. The first is A, and A.json is its trust file.
type lineage struct {
	*consortium
	stop func() // ends the newest node
}

func newLineage(t *testing.T) *lineage {
	t.Helper()
	l := newLineageKeys(t)
	l.found("A")
	return l
}

// newLineageKeys returns a lineage that has no service yet.
func newLineageKeys(t *testing.T) *lineage {
	t.Helper()
	tier.Check(t)
	t.Chdir(t.TempDir())
	l := &lineage{consortium: &consortium{t: t, env: map[string]string{"XDG_STATE_HOME": "state"}}}
	l.newShareHolder("m0")
	for _, name := range []string{"m1", "m2", "n0", "n1", "n2"} {
		l.run(0, "member keygen --enc-key=false --curve secp256r1 --name "+name, "")
	}
	l.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
	return l
}

// startService starts a service in which only m0 has a share.
func (l *lineage) startService(dir string) {
	l.t.Helper()
	l.stop = l.node(dir, `"type": "Start", "start": {"constitution_files": ["constitution.js"], "members": [
  {"certificate_file": "m0_cert.pem", "encryption_public_key_file": "m0_enc_pubk.pem"},
  {"certificate_file": "m1_cert.pem"}, {"certificate_file": "m2_cert.pem"}]}`, tee.Virtual())
}

// found starts a service, and opens it.
func (l *lineage) found(dir string) {
	l.t.Helper()
	l.startService(dir)
	l.run(0, "member activate --as m0", "")
	l.run(0, "trust write --out early-"+dir+".json", "the number of active members is 1")
	l.run(0, "member activate --as m1 --as m2", "")
	l.run(0, "proposal create --action transition_service_to_open --arg next_service_identity=@"+dir+"/cert.pem --vote --as m0 --as m1", "Accepted")
	l.run(0, "trust write --out "+dir+".json", "a succession needs 2 of these members")
}

// backUp copies the files of a service.
func (l *lineage) backUp(dir, to string) {
	l.t.Helper()
	l.must(os.CopyFS(filepath.Join(to, "ledger"), os.DirFS(filepath.Join(dir, "ledger"))))
	l.must(os.Link(filepath.Join(dir, "cert.pem"), filepath.Join(to, "cert.pem")))
}

// beside starts a recovery, and leaves the present node running.
func (l *lineage) beside(from, dir string) {
	l.t.Helper()
	l.must(os.CopyFS(filepath.Join(dir, "ledger"), os.DirFS(filepath.Join(from, "ledger"))))
	l.stop = l.node(dir, fmt.Sprintf(`"type": "Recover", "recover": {"previous_service_identity_file": "%s/cert.pem"}`, from), tee.Virtual())
}

func (l *lineage) lose(from, dir string) {
	l.t.Helper()
	l.stop()
	l.beside(from, dir)
}

// open has m0 and m1 open a recovery, and wants a pattern in the output of m0's share.
func (l *lineage) open(flags, pattern string) {
	l.t.Helper()
	l.run(0, "recovery open --as m0 --as m1 "+flags, "waits for recovery shares")
	l.run(0, "recovery share submit --as m0", pattern)
}

// openDespiteLoss is open for a recovery of A that lacks what the members have seen.
func (l *lineage) openDespiteLoss(pattern string) {
	l.t.Helper()
	l.run(command.ExitUnverified, "recovery open --as m0 --as m1 --previous-identity A/cert.pem", "--accept-loss")
	l.accepting("recovery open --as m0 --as m1 --previous-identity A/cert.pem --accept-loss 1000")
	wantText(l.t, l.accepting("recovery share submit --as m0 --accept-loss 1000"), pattern)
}

// follows wants a real client with a trust file to accept the present service.
func (l *lineage) follows(file string) {
	l.t.Helper()
	l.run(0, "user list --policy "+file, "")
}

func (l *lineage) refuses(file, pattern string) {
	l.t.Helper()
	l.run(command.ExitUnverified, "user list --policy "+file, pattern)
}

func (l *lineage) idOf(name string) string {
	return string(testkit.Must(new(pemfile.Keyring).Signer(name)).ID())
}

func (l *lineage) recordsOf(name string) string {
	return state.In(l.env["XDG_STATE_HOME"]).RecordsFile(testkit.Must(trusted.FirstFingerprint(name + "_cert.pem")))
}

// proposeMember returns the ID of a proposal without votes.
func (l *lineage) proposeMember(name string) string {
	l.t.Helper()
	return l.run(0, "proposal create --action set_member --arg cert=@"+name+"_cert.pem --as m0", `[0-9a-f]{64}`)[0]
}

func (l *lineage) wantStatements(n int) {
	l.t.Helper()
	l.run(0, "trust successions --out saved.json", fmt.Sprintf(": %d statement", n))
}

const hasSigned = "has signed the recovery, whose new key replaces the key"

func TestSigningCarriesATrustFileThroughTwoRecoveries(t *testing.T) {
	l := newLineage(t)
	l.run(0, "receipt get 2.3 --out receipt.json", "")
	l.lose("A", "B")
	l.run(command.ExitUndecided, "recovery open --policy A.json --as m0", "once the service is open, sign its succession: synod trust sign --as m0")
	l.run(command.ExitFailed, "trust sign --as m0", "not open yet")
	l.run(0, "recovery open --policy A.json --as m1", "")
	l.run(0, "recovery share submit --as m0", hasSigned)
	l.run(0, "recovery status", "succession: 1 signature of 2 needed; not signed by m1, m2")
	l.refuses("A.json", "1 of the 2")
	l.run(command.ExitUnverified, "trust status --policy A.json", "trust file: refuses")
	l.run(0, "member activate --as m2", "which you have used before, and you have not approved the recovery")
	l.run(0, "trust sign --as m2 --policy A.json", hasSigned) // without a share or a vote
	l.follows("A.json")
	l.run(0, "trust sign --as m2 --as m0", hasSigned)
	l.wantStatements(2)

	// m1 has not signed for B. It waits for the share of another member.
	l.lose("B", "C")
	l.run(0, "recovery open --policy A.json --as m0 --as m1", "")
	waited := make(chan string, 1)
	go func() {
		out, _ := l.try("trust sign --as m1 --wait")
		waited <- out
	}()
	l.run(0, "recovery share submit --as m0 --policy A.json", hasSigned)
	if out := <-waited; !strings.Contains(out, hasSigned) {
		t.Fatalf("trust sign --wait: got %s", out)
	}
	l.follows("A.json")
	l.wantStatements(4)
	l.run(0, "trust write --policy A.json --out C.json", "")
	l.run(0, "receipt verify receipt.json --policy C.json", "verified")
}

// confirm runs a command that must stop at a doubt, and then accepts that doubt.
func (l *lineage) confirm(line, doubt, want string) {
	digest := l.run(command.ExitUnverified, line, `(?s)`+doubt+`.*--accept-changes (\w+)`)[1]
	l.run(0, line+" --accept-changes "+digest, want)
}

func TestSigningBridgesAServiceThatDiedEarly(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "B")
	l.open("--previous-identity A/cert.pem", hasSigned)
	l.run(0, "trust write --out B.json", "")
	l.lose("B", "C")
	l.open("--policy A.json", hasSigned+` \w+ and \w+`)
	l.run(0, "trust sign --as m2 --policy A.json", hasSigned+` \w+ in trust files\n`) // it has never heard of B
	l.follows("A.json")
	l.refuses("B.json", "1 of the 2")
	l.run(0, "trust sign --as m1", hasSigned+` \w+ and \w+`)
	l.follows("B.json")
}

func TestSigningRefusesAForkUnlessTheLossIsAccepted(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "B")
	l.open("--policy A.json", hasSigned)
	l.run(0, "trust sign --as m1", hasSigned)
	l.run(0, "trust write --out B.json", "")

	l.lose("A", "fork")
	l.forget("state", "anchor") // the record alone must refuse
	l.run(command.ExitUnverified, "recovery open --policy A.json --as m0", "you have already seen the later key")
	l.confirm("recovery open --previous-identity A/cert.pem --as m0 --as m1 --accept-loss 1000", "has no record of its rules", "")
	l.run(0, "recovery share submit --as m0 --policy A.json --previous-identity A/cert.pem --accept-loss 1000", "you have not signed the succession")
	l.run(0, "trust sign --as m2 --policy A.json", hasSigned)
	lost := l.run(command.ExitUnverified, "trust sign --as m1", `(?s)whose succession you have signed.*--accept-loss (\d+)`)[1]
	l.run(command.ExitUnverified, "trust sign --as m1 --accept-loss 1", "does not extend")
	l.refuses("A.json", "1 of the 2")

	l.run(0, "trust sign --as m1 --accept-loss "+lost, hasSigned+` \w+ in trust files\n`)
	l.follows("A.json")
	l.refuses("B.json", "0 of the 2")
}

func TestSigningLeavesACopyAlone(t *testing.T) {
	l := newLineage(t)
	stopOriginal := l.stop
	l.beside("A", "copy")
	l.open("--previous-identity A/cert.pem", "the original service still runs")
	l.run(command.ExitUnverified, "trust sign --as m1", "--replace-original")
	l.wantStatements(0)

	stopOriginal()
	l.lose("A", "declared")
	l.open("--previous-identity A/cert.pem --copy", "")
	l.run(command.ExitUnverified, "trust sign --as m1 --policy A.json", "according to your saved state, this service is a copy")
	l.wantStatements(0)
	l.run(0, "trust sign --as m0 --as m1 --replace-original", hasSigned)
	l.follows("A.json")
}

func TestSigningNeverLetsTheServiceChooseTheOldKey(t *testing.T) {
	l := newLineage(t)
	l.stop()
	l.found("other")
	l.lose("other", "B")
	l.run(command.ExitUnverified, "recovery open --policy A.json --as m0", "does not follow from the trust file")
	l.open("--policy other.json", hasSigned)
	l.run(command.ExitUnverified, "trust sign --as m2", "you must say which service")
	l.run(command.ExitUnverified, "trust sign --as m2 --policy A.json", "no recovery leads from")
	l.run(0, "trust sign --as m2 --policy other.json", hasSigned)
	l.follows("other.json")
	l.refuses("A.json", "0 of the 2")
}

func TestSigningNeedsItsRecordOnDiskFirst(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "B")
	l.open("--policy A.json", hasSigned)
	file := l.recordsOf("m1")
	l.must(os.Rename(file, "whole"))
	for _, damaged := range []string{"", "null", `{"version":1,"services":[{}]}`} {
		l.must(os.WriteFile(file, []byte(damaged), 0o600))
		l.run(command.ExitFailed, "trust sign --as m1 --policy A.json", "read the member's records")
	}
	l.must(os.Rename("whole", file))
	l.must(os.Remove(file + ".lock"))
	l.must(os.Mkdir(file+".lock", 0o700))
	l.run(command.ExitFailed, "trust sign --as m1", "save the member's records")
	l.must(os.Remove(file + ".lock"))

	// A request that is never sent leaves what a crash before the submission leaves.
	for _, name := range []string{"m1", "m2"} {
		l.run(0, "trust sign --policy A.json --digest-out request.json --cert "+name+"_cert.pem", "1 statement to sign")
	}
	l.wantStatements(1)
	l.run(0, "trust sign --as m1", hasSigned)
	l.follows("A.json")
	l.lose("A", "fork")
	l.openDespiteLoss("you have not signed")
	l.run(command.ExitUnverified, "trust sign --as m2 --policy A.json", "whose succession you have signed")
}

func TestSigningFollowsTheReplacementOfAllMembers(t *testing.T) {
	l := newLineage(t)
	for i, voters := range []string{" --as m1 --as m2", " --as n0 --as m2", " --as n0 --as n1"} {
		old, next := fmt.Sprintf("m%d", i), fmt.Sprintf("n%d", i)
		admit := "proposal create --vote --action set_member --arg cert=@" + next + "_cert.pem"
		if i == 0 { // n0 takes the only share over
			admit = "member add n0_cert.pem --encryption-key m0_enc_pubk.pem --recovery-threshold keep --yes"
		}
		l.run(0, admit+voters, `\+ `+next)
		l.run(0, "member activate --as "+next, "")
		// The last ballot is that of the member who leaves.
		l.run(0, "proposal create --vote --action remove_member --arg member_id="+l.idOf(old)+voters+" --as "+old, `- `+old)
	}
	l.wantStatements(15)
	l.run(0, "trust status --policy A.json", "older than the last change of members")
	l.lose("A", "B")
	l.run(0, "recovery open --policy A.json --as n0 --as n1", "")
	l.run(0, "recovery share submit --as n0 --encryption-key m0_enc_privk.pem", hasSigned)
	l.run(0, "trust sign --as n2 --policy A.json", hasSigned)
	l.follows("A.json")
	l.run(0, "trust write --policy A.json --out B.json", `members:\n(  n\d.*\n){3}$`)
}

func TestSigningNeedsAPlainVoteInFavour(t *testing.T) {
	l := newLineage(t)
	id := l.proposeMember("n0")
	l.run(0, "proposal vote --against --as m0 "+id, "")
	l.run(command.ExitRefused, "proposal vote --as m0 "+id, "")
	l.must(os.WriteFile("ballot.js", []byte("export function vote() { return 1 < 2; }"), 0o600))
	l.run(0, "proposal vote --ballot ballot.js --as m1 "+id, "a ballot of your own signs no members")
	l.wantStatements(0)
	l.run(0, "proposal vote --comment welcome --as m2 "+id, `(?s)\+ n0.*too few members have signed`)
	l.run(command.ExitUnverified, "trust write --policy A.json --out next.json", "too few of the file's members")

	// The service's list is no base for the next change.
	l.run(0, "proposal vote --as m1 "+l.proposeMember("n1"), "too few members have signed an earlier change")
	digest := l.run(command.ExitUnverified, "trust sign --as m1", `(?s)\+ n0.*--members (\w+)`)[1]
	l.run(command.ExitUnverified, "trust sign --as m1 --members 00", "other members")
	l.backUp("A", "cut")
	l.run(0, "trust sign --as m1 --members "+digest, "has signed the present members")
	l.run(0, "trust write --policy A.json --out next.json", "n0")

	// A recovery cuts that signature off.
	l.lose("cut", "B")
	l.openDespiteLoss("you have not signed")
	l.confirm("trust sign --as m1 --as m2 --previous-identity A/cert.pem --accept-loss 100", "the deciding vote may have been cut off", hasSigned)
	l.run(0, "trust write --policy A.json --out B.json", "n0")
}

func TestSigningTakesEachBallotThatIsPlainlyInFavour(t *testing.T) {
	l := newLineage(t)
	vote := func(id, member, ballot, pattern string) {
		t.Helper()
		l.must(os.WriteFile("ballot.js", []byte(ballot), 0o600))
		l.run(0, "proposal vote --ballot ballot.js --as "+member+" "+id, pattern)
	}
	id := l.proposeMember("n0")
	vote(id, "m0", tally.BallotForText(strings.Repeat("0", 64)), "signs no members")
	l.wantStatements(0)
	vote(id, "m1", "export function vote (rawProposal, proposerId)\n{\n  return true\n}", `\+ n0`)
	vote(id, "m2", "export function vote() { return true; }", "Accepted")
	l.run(0, "trust write --policy A.json --out next.json", "n0")

	// Nobody signs this change, so only the members' records show that signatures are missing.
	id = l.proposeMember("n1")
	vote(id, "m0", "export function vote() { return 1 < 2; }", "signs no members")
	vote(id, "m1", "export function vote() { return 1 < 2; }", "Accepted")
	l.run(0, "status --as m2", "Sign the current list of members(?s:.*)synod trust sign")
}

func TestSigningByAFounderWhoActivatesLate(t *testing.T) {
	l := newLineageKeys(t)
	l.startService("A")
	l.run(0, "member activate --as m0", "")
	l.run(0, "proposal create --action transition_service_to_open --arg next_service_identity=@A/cert.pem --vote --as m0", "Accepted")
	l.run(0, "trust write --out A.json", "")
	l.run(0, "member add n0_cert.pem --as m0", "")
	l.run(0, "member activate --as m1", "")
	l.run(command.ExitUnverified, "trust write --policy A.json --out next.json", "too few of the file's members")
	l.run(0, "status --as m1", "Sign the current list of members(?s:.*)synod trust sign")
	l.run(0, "trust sign --as m1", "has signed the present members")
	l.run(0, "trust write --policy A.json --out next.json", "n0")
	if said := l.run(0, "status --as m1", "(?s).*")[0]; strings.Contains(said, "trust sign") {
		t.Errorf("the task stays:\n%s", said)
	}
}

func TestSigningReportsWhatVotesCannotSign(t *testing.T) {
	l := newLineage(t)
	first, second := l.proposeMember("n0"), l.proposeMember("n1")
	l.run(0, "proposal vote --as m0 "+first, `\+ n0`)
	l.run(0, "proposal vote --as m0 "+second, `\+ n1`)
	l.run(0, "trust write --out between.json", "")
	l.run(0, "proposal vote --as m1 "+first, "Accepted")
	l.run(0, "trust write --policy between.json --out next.json", "n0")
	l.run(0, "proposal vote --as m1 "+second, "Accepted")
	l.run(0, "trust write --policy next.json --out next.json", `n1.*, not active yet\n(?s:.*)as for a vote, 2 of those who are active`)

	operator := "proposal create --vote --action set_member_data --arg member_id=" + l.idOf("n0") + ` --arg member_data={"is_operator":true}`
	id := l.run(0, operator+" --as m1", `(?s)- n0.*proposal ([0-9a-f]{64})`)[1]

	l.env["XDG_STATE_HOME"] = "another machine"
	l.run(0, "proposal vote --as m0 "+l.proposeMember("n2"), "you have not saved this service's members")
	cl := testkit.Must(candidate.Reach(t.Context(), l.env["SYNOD_URL"]))
	defer cl.Close()
	l.must(state.In(l.env["XDG_STATE_HOME"]).SawProposal(t.Context(), cl, id, []byte(`{"actions":[]}`)))
	l.run(0, "proposal vote --as m2 "+id, "two different texts")
}

func TestSigningFollowsAProposalThatNeededNoVote(t *testing.T) {
	l := newLineage(t)
	l.must(os.WriteFile("lax.js", []byte(constitutions.Sandbox()), 0o600))
	l.run(0, "proposal create --action set_constitution --arg constitution=@lax.js --vote --as m0 --as m1", "Accepted")
	l.run(0, "member add n0_cert.pem --comment welcome --as m0 --as m1", `(?s)needed no vote.*\+ n0`)
	l.run(0, "trust write --policy A.json --out next.json", "n0")
}

// The decisions get a real node's responses, of which one is replaced.
func TestSigningDoubtsTheNodesResponses(t *testing.T) {
	l := newLineage(t)
	text := func(file string) []byte { return testkit.Must(os.ReadFile(file)) }
	cl := testkit.Must(client.Dial(l.env["SYNOD_URL"], client.WithServiceCertificateFile("A/cert.pem")))
	defer cl.Close()
	earlier := func(path string) evidence.Response {
		return evidence.Response{Status: http.StatusOK, Body: testkit.Must(cl.Get(t.Context(), path, nil)).Body}
	}
	cases := []struct {
		name, path string
		response   evidence.Response
		want       signing.Reason
	}{
		{"no change", "", evidence.Response{}, ""},
		{"a removed member is back", govwire.PathMembers, earlier(govwire.PathMembers), signing.ReasonUnproven},
		{"the root is older than the members", "/node/watch", earlier("/node/watch"), signing.ReasonAgain},
		{"a node of CCF", "/node/watch", evidence.Response{Status: http.StatusNotFound}, signing.ReasonUnsupported},
	}
	l.run(0, "member remove --yes --as m0 --as m1 "+l.idOf("m2"), "- m2")
	id := l.proposeMember("n0")
	body := testkit.Must(cl.ProposalActions(t.Context(), id))
	in := signing.Input{Service: string(text("A/cert.pem")), Member: string(text("m1_cert.pem")), Records: text(l.recordsOf("m1"))}
	for _, c := range cases {
		got, err := records.Ask(t.Context(), cl, func(node *evidence.Gatherer) (signing.Reason, error) {
			node.Responses[c.path] = c.response
			_, err := signing.Vote(node, in, id, body)
			if reason := signing.ReasonOf(err); reason != "" {
				return reason, nil
			}
			return "", err
		})
		if got != c.want || err != nil {
			t.Errorf("%s: got %q, %v, want %q", c.name, got, err, c.want)
		}
	}
}
