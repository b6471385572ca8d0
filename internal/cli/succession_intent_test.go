package cli

import (
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/cli/command"
)

// m2 was activated in the other service with an earlier release, so it has a record of A alone. The host
// says that it has recovered the other service, and hands out the certificate of a fork of A.
func TestSigningDoesNotGuessTheLostServiceFromTheOnlyRecord(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "fork")
	l.open("--policy A.json", hasSigned)
	l.run(command.ExitUnverified, "trust sign --as m2", "you must say which service")
	l.refuses("A.json", "1 of the 2")
}

func TestSigningLeavesTheRecoveryOfACopyAlone(t *testing.T) {
	l := newLineage(t)
	l.lose("A", "copy")
	l.open("--previous-identity A/cert.pem --copy", "")
	l.await("recovery status", "the service is open")
	l.run(0, "trust write --out copy.json", "")
	l.lose("copy", "B")
	l.open("--policy copy.json", hasSigned)
	l.run(command.ExitUnverified, "trust sign --as m0 --as m1 --policy A.json", "is a copy")
	l.run(0, "trust sign --as m1", hasSigned)
	l.follows("copy.json")
	l.refuses("A.json", "0 of the 2")

	l.run(0, "trust sign --as m0 --as m1 --policy A.json --replace-original", hasSigned)
	l.follows("A.json")
	l.run(0, "trust sign --as m0 --policy A.json", hasSigned)
}

func TestSigningRemembersACopyWhenTheOriginalIsOutOfReach(t *testing.T) {
	l := newLineage(t)
	stopOriginal := l.stop
	l.beside("A", "copy")
	l.open("--previous-identity A/cert.pem", "the original service still runs")
	stopOriginal()
	l.run(command.ExitRefused, "recovery share submit --as m0", "")
	l.wantStatements(0)
	l.run(0, "trust sign --as m0 --replace-original", hasSigned)
}

// Whoever has the service's key chooses the text that belongs to a proposal's ID.
func TestSigningTakesNoProposalOnTheServicesWord(t *testing.T) {
	l := newLineage(t)
	forgetTexts := func() { l.forget("state", "proposals") }
	id := l.proposeMember("n0")
	forgetTexts()
	l.run(0, "proposal vote --as m1 "+id, "you have not read")
	l.run(0, "proposal vote --as m2 "+id, "you have not read")
	l.wantStatements(0)
	digest := l.run(command.ExitUnverified, "trust sign --as m1", `--members (\w+)`)[1]
	l.run(0, "trust sign --as m1 --as m2 --members "+digest, "")

	// One member reads the text, and its signature vouches for it.
	id = l.proposeMember("n1")
	forgetTexts()
	l.run(0, "proposal show "+id, "")
	l.run(0, "proposal vote --as m1 "+id, `\+ n1`)
	forgetTexts()
	l.run(0, "proposal vote --as m2 "+id, `\+ n1`)
}

// m2 takes no part in the recovery, so no other command shows it the changes.
func TestSigningStopsAtChangedTablesOnlyOnHardware(t *testing.T) {
	for _, platform := range []string{"virtual", "snp"} {
		t.Run(platform, func(t *testing.T) {
			s := openKeptService(t, platform, constitutions.Default())
			s.run(0, "attest policy "+s.urls[0]+" --out policy.json", "")
			s.run(0, "user add m1_cert.pem --as m0 --as m1", "")
			s.must(os.CopyFS("absent", os.DirFS("state")))
			s.must(os.RemoveAll("absent/synod/rows")) // as in a state of 0.5.0, so no ballots explain the change
			s.run(0, "user add m0_cert.pem --as m0 --as m1", "")
			s.stop()
			s.startRecovery("A", "B", 'a')
			const flags = " --policy policy.json --previous-identity A/cert.pem"
			s.run(0, "recovery approve --next-identity B/cert.pem --as m0 --as m1"+flags, hasSigned)
			s.env["XDG_STATE_HOME"] = "absent"
			sign := "trust sign --as m2" + flags
			if platform == "virtual" {
				s.run(0, sign, `(?s)the users have changed.*`+hasSigned)
				return
			}
			digest := s.run(command.ExitUnverified, sign, `(?s)the users have changed.*--accept-changes (\w+)`)[1]
			s.run(command.ExitUnverified, sign+" --accept-changes 00", "users")
			s.run(0, "recovery status", "not signed by m2")
			s.run(0, sign+" --accept-changes "+digest, hasSigned)
			s.run(0, sign, hasSigned)
		})
	}
}

func TestPreviewOfAVoteCountsAsRead(t *testing.T) {
	l := newLineage(t)
	id := l.proposeMember("n0")
	l.forget("state", "proposals")
	var out strings.Builder
	env := command.Env{Stdin: strings.NewReader("y\n"), Stdout: &out, Stderr: &out, Getenv: func(name string) string { return l.env[name] }, AssumeTerminal: true}
	code := Run(t.Context(), env, []string{"proposal", "vote", id[:12], "--as", "m1"})
	if code != 0 || !strings.Contains(out.String(), "has signed this change of members") {
		t.Errorf("got exit code %d and\n%s", code, &out)
	}
}
