package cli

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/cli/command"
	"synod/internal/consortium/delegation"
	"synod/internal/crypto/identity"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
	"synod/internal/member/pemfile"
)

const (
	approve  = "recovery approve --timeout 2m "
	approved = "is open, and needs nothing more from you"
)

// reboot is lose at the same address, for members whose environment names no certificate.
func (l *lineage) reboot(from, dir string) {
	l.t.Helper()
	l.address = strings.TrimPrefix(l.env["SYNOD_URL"], "https://")
	l.lose(from, dir)
	delete(l.env, "SYNOD_SERVICE_CERT")
}

func (l *lineage) memberAt(dir, name string) *client.Member {
	cl := testkit.Must(client.Dial(l.env["SYNOD_URL"], client.WithServiceCertificateFile(dir+"/cert.pem")))
	l.t.Cleanup(cl.Close)
	return client.NewMember(cl, testkit.Must(new(pemfile.Keyring).Signer(name)))
}

func (l *lineage) vouch(from, dir, host string) {
	l.t.Helper()
	cert := testkit.Must(identity.ParseCertPEM(testkit.Must(os.ReadFile(host + "_cert.pem"))))
	lost := testkit.Must(trusted.FirstFingerprint(from + "/cert.pem"))
	statement := testkit.Must(delegation.Vouch(cert, lost, testkit.Must(trusted.FirstFingerprint(dir+"/cert.pem"))))
	_, err := l.memberAt(dir, host).SubmitSuccession(l.t.Context(), statement)
	l.must(err)
}

// start runs a command in the background. The result waits for its success, and wants a text in its output.
func (l *lineage) start(line string) (wait func(text string)) {
	own := &consortium{t: l.t, env: maps.Clone(l.env)}
	ended := make(chan string, 1)
	go func() {
		out, code := own.try(line)
		ended <- fmt.Sprintf("exit code %d\n%s", code, out)
	}()
	return func(text string) {
		l.t.Helper()
		out := <-ended
		if !strings.HasPrefix(out, "exit code 0\n") || !strings.Contains(out, text) {
			l.t.Fatalf("%s: got %s\nwant success and %q", line, out, text)
		}
	}
}

func (l *lineage) wantNoVotes(dir string) {
	l.t.Helper()
	l.run(0, "recovery status --service-cert "+dir+"/cert.pem", "waiting for members: votes are missing from m0, m1, m2\n")
}

func TestApproveOneMemberAfterTheOther(t *testing.T) {
	l := newLineage(t)
	l.run(0, approve+"--as m0", "never been recovered")
	l.run(0, "identity get --out saved.pem", "")
	keeper := testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	testkit.Must(l.memberAt("A", "m1").SetKeeper(t.Context(), &keeper.PublicKey))
	l.run(0, "user add n0_cert.pem --as m0 --as m1", "")
	l.reboot("A", "B")
	const advice = "being recovered .* votes are missing from m0, m1, m2. Unless its keeper acts for it, each member runs: synod recovery approve"
	l.run(command.ExitUnreachable, "user list --service-cert saved.pem", advice)
	l.run(command.ExitUnverified, "entry list --service-cert saved.pem", advice)
	l.run(command.ExitUnreachable, "recovery status --service-cert saved.pem",
		`the service at \S+ has another key than the one that you trust\nhint: .* with a new key\. Unless .* synod recovery approve`)
	l.refuses("A.json", advice)
	l.run(command.ExitUnverified, "recovery status --policy A.json", "unverified, as the node says: waiting for members")

	const m0, m1 = approve + "--no-wait --as m0 --service-cert saved.pem", approve + "--no-wait --as m1 --policy A.json"
	l.run(command.ExitUnverified, m0, "no host that you trust has signed")
	l.run(command.ExitUnverified, m0+" --next-identity A/cert.pem", "does not have the new key")
	l.run(command.ExitUnverified, m1+" --service-cert n1_cert.pem --next-identity B/cert.pem", "no recovery leads from")
	l.wantNoVotes("B")
	l.run(command.ExitUndecided, m0+" --next-identity B/cert.pem", "votes are missing from m1, m2")
	l.run(command.ExitUndecided, m0+" -o json", `"for": "votes"`)
	l.run(command.ExitUndecided, m1+" --next-identity B/cert.pem", "(?s)a keeper that does not report.*shares are missing from m0\n")
	l.run(command.ExitUndecided, m0, "(?s)wrote the new certificate to saved.pem.*signatures are missing from m1, m2")
	l.run(0, "user list --service-cert saved.pem", "")
	l.run(command.ExitUnreachable, "user list --service-cert A/cert.pem", "a recovery has replaced the key.*synod recovery approve .* --service-cert A/cert.pem")
	l.refuses("A.json", "1 of the 2")
	l.run(0, m1, approved)
	l.follows("A.json")
	l.run(0, m0, approved)
	l.run(0, approve+"--as m2", hasSigned) // by its record, and by the others' signatures
	l.wantStatementsAt("B", 3)

	// A second recovery of the first ledger is a fork, also for a member who names the first key.
	l.reboot("A", "fork")
	l.run(command.ExitUnverified, m1+" --previous-identity A/cert.pem --next-identity fork/cert.pem --copy", "lacks the later key")
	l.wantNoVotes("fork")
}

func (l *lineage) wantStatementsAt(dir string, n int) {
	l.t.Helper()
	l.env["SYNOD_SERVICE_CERT"] = dir + "/cert.pem"
	l.wantStatements(n)
}

func TestApproveAtTheSameTimeWithTheOperatorsStatement(t *testing.T) {
	l := newLineage(t)
	l.run(0, `proposal create --action set_member --arg cert=@n0_cert.pem --arg member_data={"is_operator":true} --vote --as m0 --as m1 --as m2`, "Accepted")
	l.run(0, "member activate --as n0", "")
	l.run(0, "user add n1_cert.pem --as m0 --as m1 --as m2", "")
	l.reboot("A", "B")
	l.vouch("A", "B", "m2") // nobody has named this host
	// A copy gets no statement, so this flag saves the wait for one.
	l.run(command.ExitUnverified, approve+"--as m0 --copy", "no host that you trust")
	l.wantNoVotes("B")
	l.vouch("A", "B", "n0")
	// These two have proposed at the same moment.
	for _, name := range []string{"m0", "m1"} {
		l.run(0, "proposal create --service-cert B/cert.pem --action transition_service_to_open --as "+name+
			" --arg next_service_identity=@B/cert.pem --arg previous_service_identity=@A/cert.pem", "Open")
	}
	for _, wait := range []func(string){l.start(approve + "--as m0"), l.start(approve + "--as m1"), l.start(approve + "--as m2")} {
		wait(approved)
	}
	l.follows("A.json")
	out, _ := l.try("proposal list --policy A.json -o json")
	if strings.Contains(out, `"Open"`) {
		t.Errorf("a proposal is left over:\n%s", out)
	}
}

func TestApproveBesideAKeeper(t *testing.T) {
	l := newLineage(t)
	l.run(0, "keeper setup --as m0 --dir keeper --policy A.json --host m2_cert.pem --wait 0s --url "+l.env["SYNOD_URL"], "")
	l.proposeMember("n0") // so that the anchor has the keeper
	l.reboot("A", "B")
	l.vouch("A", "B", "m2")
	wait := l.start(approve + "--as m1 --host m2_cert.pem")
	l.await("keeper run --dir keeper --once", "")
	wait(approved)
	l.follows("A.json")
}

func TestApproveOutlastsAnInterruptedRecovery(t *testing.T) {
	l := newLineage(t)
	l.reboot("A", "B")
	l.vouch("A", "B", "m2")
	const flags = approve + "--policy A.json --host m2_cert.pem"
	wait := l.start(flags + " --as m0")
	l.await("recovery status --service-cert B/cert.pem", "missing from m1, m2")
	l.reboot("A", "C")
	l.wantNoVotes("C") // the statement was for B
	l.vouch("A", "C", "m2")
	l.run(0, flags+" --as m1", approved)
	wait("has begun again with another key")

	// D opens, and ends with one signature. m2 has heard of neither C nor D.
	l.reboot("C", "D")
	l.run(command.ExitUndecided, flags+" --no-wait --next-identity D/cert.pem --as m1", "votes")
	l.run(command.ExitUndecided, flags+" --no-wait --next-identity D/cert.pem --as m0", "signatures")
	l.reboot("D", "E")
	l.vouch("D", "E", "m2") // but nobody has vouched for D
	l.run(command.ExitUnverified, flags+" --as m2 --copy", "no host that you trust")
	l.run(0, flags+" --next-identity E/cert.pem --as m0 --as m2", approved)
	l.follows("A.json")
}

func TestApproveNamesAChangeAndStopsAtALoss(t *testing.T) {
	l := newLineage(t)
	l.backUp("A", "backup")
	l.run(0, "user add n0_cert.pem --as m0 --as m1", "")
	l.env["XDG_STATE_HOME"] = "elsewhere"
	l.run(0, "user add n1_cert.pem --as m1 --as m2", "")
	l.env["XDG_STATE_HOME"] = "state"

	l.reboot("A", "B")
	line := approve + "--no-wait --as m0 --policy A.json --next-identity B/cert.pem"
	l.run(command.ExitUndecided, line, `(?s)\nsince your last visit on [^\n]*, the users have changed: the user "\w+" is added\n.*has voted`)

	l.reboot("backup", "C")
	line = approve + "--as m0 --as m1 --policy A.json --next-identity C/cert.pem"
	lost := l.run(command.ExitUnverified, line, `(?s)would be lost.*--accept-loss (\d+)`)[1]
	l.run(command.ExitUnverified, line+" --accept-loss 1", "would be lost")
	l.run(command.ExitUnverified, line+" --copy", "the users have changed")
	l.run(command.ExitUnverified, "recovery open --as m0 --policy A.json --service-cert C/cert.pem --copy", "would be lost")
	l.run(command.ExitUnverified, line+" --accept-loss "+lost, "the users have changed")
	l.wantNoVotes("C")
	l.confirm(line+" --accept-loss "+lost, "the users have changed", approved)
	l.follows("A.json")
}

func TestApproveOpensACopyThatLacksOnlyTransactions(t *testing.T) {
	l := newLineage(t)
	l.backUp("A", "backup")
	l.proposeMember("n0")
	l.beside("backup", "copy")
	l.run(command.ExitUnverified, "recovery open --as m0 --policy A.json", "would be lost")
	l.run(command.ExitUndecided, "recovery open --as m0 --policy A.json --copy", "")
	l.run(0, approve+"--as m0 --as m1 --service-cert A/cert.pem --next-identity copy/cert.pem --copy", "is open as a copy")
	l.wantStatements(0)
	l.run(0, "trust status", "succession: none is needed")
	l.run(0, "trust sign --copy --as m2", "has marked this service as a copy")
	if testkit.Must(trusted.FirstFingerprint("A/cert.pem")) == testkit.Must(trusted.FirstFingerprint("copy/cert.pem")) {
		t.Error("the copy's certificate has replaced the original's")
	}
}

func TestApproveSignsNoCopyOfARunningServiceWithoutTheFlag(t *testing.T) {
	l := newLineage(t)
	l.beside("A", "copy")
	l.run(command.ExitUnverified, approve+"--as m0 --as m1 --policy A.json --next-identity copy/cert.pem", "the original service still runs(?s:.*)--copy")
	l.wantStatements(0)
}

func TestApproveOfARestoreWaitsForItsOffer(t *testing.T) {
	const restore, waits = approve + "--replace-original --policy A.json --no-wait --as ", "waiting for the host at .* to offer the backup"
	s := newKeptService(t, "virtual", "")
	s.run(command.ExitUndecided, restore+"m0", waits)
	s.reboot("A", "B", 'a')
	s.until("^ready", "k0", "k1", "k2")
	s.run(command.ExitUndecided, restore+"m0", waits) // the keepers' recovery is no restore
}

func TestApproveOfARestoreThatIsOpenSucceeds(t *testing.T) {
	const restore = approve + "--replace-original --policy A.json --next-identity B/cert.pem --as "
	l := newLineage(t)
	l.reboot("A", "B")
	l.run(0, restore+"m0 --as m1", approved)
	l.run(0, restore+"m2", hasSigned)
	// The member may be early for a second restore, or the host may have refused its backup.
	l.run(command.ExitUndecided, restore+"m0 --no-wait", "waiting for the host at .* to offer the backup")
	l.run(command.ExitUndecided, restore+"m2 --no-wait", "waiting for the host at .* to offer the backup")
}

// Hosts and keepers trust only the newest key. They follow a restore once their trust files report a signed loss.
func TestApproveOfARestoreGivesUpTheKeyOfALaterRecovery(t *testing.T) {
	l := newLineage(t)
	l.backUp("A", "backup")
	l.reboot("A", "B")
	l.run(0, approve+"--as m0 --as m1 --policy A.json --next-identity B/cert.pem", approved)
	l.run(0, "trust write --policy A.json --out B.json", "")
	l.reboot("backup", "C")
	l.run(0, approve+"--as m0 --as m1 --policy A.json --next-identity C/cert.pem --accept-loss 1000 --replace-original", `(?s)it lacks at least \d+ transactions.*`+approved)
	l.follows("A.json")
	l.refuses("B.json", "members have restored a ledger from before a recovery")
}

func TestApproveOfARestoreCanBeRepeatedUntilItSucceeds(t *testing.T) {
	const restore = approve + "--replace-original --policy A.json --next-identity B/cert.pem --no-wait --as "
	l := newLineage(t)
	l.reboot("A", "B")
	l.run(command.ExitUndecided, restore+"m0", "votes are missing")
	l.run(command.ExitUndecided, restore+"m1", "shares are missing from m0")
	l.run(command.ExitUndecided, restore+"m0", "signatures are missing from m1, m2")
	l.run(0, restore+"m1", approved)
	l.run(0, restore+"m0", approved)
}

func TestApproveOfARestoreIsForEachOfSeveralMembers(t *testing.T) {
	const restore = approve + "--replace-original --policy A.json --next-identity B/cert.pem --no-wait --as "
	l := newLineage(t)
	l.reboot("A", "B")
	l.run(0, restore+"m0 --as m1", approved)
	l.run(command.ExitUndecided, restore+"m1 --as m0", "waiting for the host at .* to offer the backup")
	l.run(0, restore+"m0 --as m2", hasSigned)
	l.run(command.ExitUndecided, restore+"m2", "waiting for the host at .* to offer the backup")
}
