package cli

import (
	"path/filepath"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/lab/testkit"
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
	l.run(command.ExitUnverified, "status --context pinned", "synod recovery approve --as m1 --context pinned\n")
	l.run(command.ExitUndecided, step, "has voted")
	l.run(command.ExitUndecided, step+" --context pinned", "has voted")
	l.run(command.ExitUnverified, "status", "waits for your share")
	l.run(command.ExitUndecided, step, hasSigned)
	l.run(command.ExitUnverified, "status --context pinned", "was recovered")
	l.run(0, step+" --context pinned", approved)

	l.run(0, "status --context pinned", `(?s)health +healthy.*Nothing waits`)
	l.run(0, "status --as m2", "synod trust sign --as m2\n")
	l.run(0, "trust sign --as m2", hasSigned)
	l.run(0, "status --as m2", `(?s)health +healthy.*Nothing waits`)
	tx := l.run(0, "member activate", `transaction ([0-9.]+)\)`)[1]
	l.run(0, "receipt get "+tx+" --out after.json", "")
	l.stop()
	l.run(0, "receipt verify before.json", "verified")
	l.run(0, "receipt verify after.json", "verified")
}

func TestStatusOffersNewRulesOnce(t *testing.T) {
	old := testkit.Repo("internal/verify/rules/testdata/managed-0.3.0.txt")
	l := newLineage(t)
	l.run(0, "status --as m0", "Nothing waits")
	l.run(0, "proposal create --action set_constitution --arg constitution=@"+old+" --vote --as m0 --as m1", "Accepted")
	l.run(0, "status --as m0", "synod constitution upgrade --as m0\n")
	l.run(command.ExitUndecided, "constitution upgrade --as m0", "")
	l.run(0, "status --as m0", "Nothing waits")
	l.run(0, "status --as m1", "synod proposal vote")
}
