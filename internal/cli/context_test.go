package cli

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
	"synod/internal/member/pemfile"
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

func TestStatusPreparesTheRecoveryAfterAReplacement(t *testing.T) {
	l := newLineage(t)
	replace := "member replace " + idOfKey("m2") + " n0_cert.pem"
	l.run(command.ExitUndecided, replace+" --as m0", "")
	for _, dir := range []string{"decider", "away"} {
		l.must(os.CopyFS(dir, os.DirFS("state")))
	}
	l.env["XDG_STATE_HOME"] = "decider"
	l.run(0, replace+" --as m1", "replaced")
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
	l.run(command.ExitUndecided, step+" --as m0", `(?s)\nsince your last visit on [^\n]*, the members have changed\nyou have voted for proposal [^\n]* has passed\n.*has voted`)
	l.env["XDG_STATE_HOME"] = "state"
	l.run(0, step+" --as m1", "are as you saw them last")
}
