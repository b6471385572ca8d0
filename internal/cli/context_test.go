package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/member/pemfile"
	"synod/serve"
)

func TestContextsGoOnAfterARecovery(t *testing.T) {
	l := newLineage(t)
	l.env["XDG_STATE_HOME"] = testkit.Must(filepath.Abs("state"))
	l.run(0, "identity get --out saved.pem", "")
	l.run(0, "context create pinned --service-cert saved.pem --as m1", "")
	l.run(0, "context create bank --policy A.json --as m0", "")
	l.run(0, "receipt get 2.3 --out before.json", "")
	l.reboot("A", "B")
	delete(l.env, "SYNOD_URL")

	const step = approve + "--next-identity B/cert.pem --no-wait"
	l.run(command.ExitUnverified, "status", `(?s)health +unverified.*waits for votes.*synod recovery approve --as m0\n`)
	l.run(command.ExitUnverified, "status --context pinned", "(?s)has another key than the one that you trust\n.*synod recovery approve --as m1 --context pinned\n")
	l.run(command.ExitUndecided, step, "has voted")
	l.run(command.ExitUndecided, step+" --context pinned", "has voted")
	l.run(command.ExitUnverified, "status", "waits for your share")
	l.run(command.ExitUndecided, step, hasSigned)
	l.run(command.ExitUnverified, "status --context pinned", "was recovered")
	l.run(0, step+" --context pinned", approved)

	l.run(0, "status --context pinned", `(?s)health +healthy.*Nothing waits`)
	l.run(0, "status --as m2", "A majority has done so.*\n +synod trust sign --as m2\n")
	l.run(0, "trust sign --as m2", hasSigned)
	l.run(0, "status --as m2", `(?s)health +healthy.*Nothing waits`)
	l.run(0, "member replace "+idOfKey("m2")+" n0_cert.pem --as m0 --as m1", "replaced")
	l.run(0, "status --as n0", "synod member activate --as n0\n")
	l.run(0, "member activate --as n0", "")
	l.run(0, "status --as n0", "Nothing waits")
	tx := l.run(0, "member activate", `transaction ([0-9.]+)\)`)[1]
	l.run(0, "receipt get "+tx+" --out after.json", "")
	l.stop()
	l.run(0, "receipt verify before.json", "verified")
	l.run(0, "receipt verify after.json", "verified")
}

func TestContextsRenewTheirTrustFile(t *testing.T) {
	l := newLineage(t)
	l.env["XDG_STATE_HOME"] = testkit.Must(filepath.Abs("state"))
	given := string(testkit.Must(os.ReadFile("A.json")))
	l.run(0, "context create bank --policy A.json --as m0", "")
	l.backUp("A", "backup")
	wantNoWarning := func(line string) {
		t.Helper()
		output := l.run(0, line+" --context bank", "(?s).*")[0]
		if strings.Contains(output, "warning") {
			t.Errorf("%s warns:\n%s", line, output)
		}
	}

	// Ballots with conditions sign nothing, so the new member is only the service's word.
	l.must(os.WriteFile("ballot.js", []byte("export function vote() { return 1 < 2; }"), 0o600))
	l.run(0, "proposal vote "+l.proposeMember("n0")+" --ballot ballot.js --as m0 --as m1", "Accepted")
	delete(l.env, "SYNOD_SERVICE_CERT")
	wantNoWarning("user list")
	status := l.run(0, "status --context bank", "(?s).*Sign the current list of members.*")[0]
	if strings.Count(status, "trust file") != 1 {
		t.Errorf("want the missing signatures once, got:\n%s", status)
	}
	l.run(0, "status --context bank --as n0", "too few members have signed the list")
	l.run(0, "trust status --context bank", "older than the last change of members")

	digest := l.run(command.ExitUnverified, "trust sign --context bank", `--members (\w+)`)[1]
	l.run(0, "trust sign --context bank --as m0 --as m1 --members "+digest, "has signed the present members")
	wantNoWarning("member activate --as n0")
	wantNoWarning("user list")
	l.run(0, "trust status --context bank", "has its present members")
	l.run(0, "user list --policy A.json", "older than the last change of members")
	if string(testkit.Must(os.ReadFile("A.json"))) != given {
		t.Error("the user's trust file has changed")
	}

	// The way back drops what the copy has learnt, so no other failure may suggest it.
	noKeepers := l.run(command.ExitUnverified, "keeper status --context bank", "(?s).*too few keepers.*")[0]
	if strings.Contains(noKeepers, "older backup") {
		t.Errorf("missing keepers are blamed on a backup:\n%s", noKeepers)
	}

	// The copy demands a history that the backup lacks, until the member has accepted the loss.
	l.restoreWithoutContext()
	l.run(command.ExitUnverified, "user list --context bank", "restored an older backup, run: synod context update bank --policy ")
	l.run(0, approve+"--next-identity B/cert.pem --no-wait --context bank", approved)
	wantNoWarning("user list")
}

// restoreWithoutContext recovers the directory backup as B. No context learns that the members have accepted the loss.
func (l *lineage) restoreWithoutContext() {
	l.lose("backup", "B")
	delete(l.env, "SYNOD_SERVICE_CERT")
	step := approve + "--next-identity B/cert.pem --no-wait --context none --policy A.json"
	step += l.run(command.ExitUnverified, step+" --as m1", `(?s)the members have changed.*( --accept-loss \d+ --accept-changes \w+)`)[1]
	l.run(command.ExitUndecided, step+" --as m1", "has voted")
	l.run(command.ExitUndecided, step+" --as m0", hasSigned)
	l.run(0, step+" --as m1", approved)
}

// With such a context, trust status connects by the certificate, and the renewed copy refuses the service only afterwards.
func TestContextWithCertificateNamesTheWayBack(t *testing.T) {
	l := newLineage(t)
	l.env["XDG_STATE_HOME"] = testkit.Must(filepath.Abs("state"))
	l.run(0, "identity get --out saved.pem", "")
	l.run(0, "context create bank --policy A.json --service-cert saved.pem", "")
	l.backUp("A", "backup")
	l.run(0, "member replace "+idOfKey("m2")+" n0_cert.pem --as m0 --as m1", "replaced")
	l.run(0, "member activate --as n0", "")
	delete(l.env, "SYNOD_SERVICE_CERT")
	l.run(0, "user list --context bank", "")
	l.run(0, "trust status --context bank", "has its present members")

	l.restoreWithoutContext()
	l.run(0, "identity get --context none --policy A.json --out new.pem", "")
	l.must(os.Rename("new.pem", "saved.pem"))
	l.run(command.ExitUnverified, "user list --context bank", "restored an older backup")
	l.run(command.ExitUnverified, "trust status --context bank", "restored an older backup")
}

func TestStatusOffersNewRulesOnce(t *testing.T) {
	old := testkit.Repo("internal/consortium/rules/testdata/managed-0.3.0.txt")
	l := newLineage(t)
	// Keepers leave such a proposal, which can have no effect.
	l.run(0, "proposal create --action transition_service_to_open --arg next_service_identity=@A/cert.pem --as m1", "")
	l.run(0, "status --as m0", "Nothing waits")
	l.run(0, "proposal create --action set_constitution --arg constitution=@"+old+" --vote --as m0 --as m1", "Accepted")
	l.run(0, "status --as m0", "synod constitution upgrade --as m0\n")
	l.run(command.ExitUndecided, "constitution upgrade --as m0", "")
	l.run(0, "status --as m0", "Nothing waits")
	l.run(0, "status --as m1", "synod proposal vote")
}

func idOfKey(name string) string {
	return string(testkit.Must(new(pemfile.Keyring).Signer(name)).ID())
}

func TestAReplacementSignedElsewhereHasTheUserToo(t *testing.T) {
	l := newLineageOf(t, serve.Version)
	l.run(0, "user add m2_cert.pem --as m0 --as m1", "")
	l.run(0, "user renew m2 --as m0 --as m1", "as user "+idOfKey("m2"))
	l.run(0, "member replace "+idOfKey("m2")+" n0_cert.pem --cert m0_cert.pem --digest-out request.json",
		"the new key takes the place of "+idOfKey("m2")[:12])
}

func TestStatusPreparesTheRecoveryAfterAReplacement(t *testing.T) {
	l := newLineageOf(t, serve.Version)
	replace := "member replace " + idOfKey("m2") + " n0_cert.pem"
	l.run(0, `user add m2_cert.pem --data {"desk":7} --as m0 --as m1`, "")
	l.run(command.ExitUndecided, replace+" --as m0", "the new key takes the place of "+idOfKey("m2")[:12])
	for _, dir := range []string{"decider", "away"} {
		l.must(os.CopyFS(dir, os.DirFS("state")))
	}
	l.env["XDG_STATE_HOME"] = "decider"
	l.run(0, replace+" --as m1", "replaced")
	l.run(0, "user show "+idOfKey("n0"), `(?s)"desk": 7.*"userId": "`+idOfKey("m2"))
	l.env["XDG_STATE_HOME"] = "laptop"
	l.run(0, "status --as n0", "synod member activate --as n0\n")
	l.env["XDG_STATE_HOME"] = "state"
	l.run(0, "status --as m0", "Nothing waits")
	l.env["XDG_STATE_HOME"] = "laptop"
	l.run(0, "member activate --as n0", "")
	l.run(0, "status --as n0", "Nothing waits")

	l.reboot("A", "B")
	const step = approve + "--no-wait --next-identity B/cert.pem"
	l.run(command.ExitUndecided, step+" --as n0", "has voted")
	l.env["XDG_STATE_HOME"] = "away"
	l.run(1, "status --as m0 --service-cert B/cert.pem", "not open")
	l.run(command.ExitUndecided, step+" --as m0", `(?s)\nsince your last visit on [^\n]*, the members, the settings and the users have changed: [^\n]*\nyou have voted for proposal [^\n]*remove user[^\n]* has passed\n.*has voted`)
	l.env["XDG_STATE_HOME"] = "state"
	l.run(0, step+" --as m1", "are as you saw them last")
	// The proposal has remove_user for an ID that stays, and no member may take that for a removal to repeat.
	l.run(0, "user show "+idOfKey("n0")+" --service-cert B/cert.pem", `"desk": 7`)
	if strings.Contains(l.run(0, "status --as m1 --service-cert B/cert.pem", "(?s)^.*$")[0], "remov") {
		t.Error("a member is asked to remove the user whose key was replaced")
	}
}
