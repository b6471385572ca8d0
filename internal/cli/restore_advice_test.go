package cli

import (
	"os"
	"strings"
	"testing"

	"synod/internal/cli/command"
	"synod/internal/crypto/trusted"
	"synod/internal/lab/testkit"
)

func TestHintForATrustFileFromAfterTheBackupWorks(t *testing.T) {
	const steps = `(?s)run (synod identity get .*?), and then (synod trust write .*?)\. `
	l := newLineage(t)
	l.backUp("A", "backup")
	l.run(0, "proposal create --action trigger_ledger_chunk --vote --as m0 --as m1", "Accepted")
	l.run(0, "trust write --out later.json", "")
	l.run(0, "monitor --dir monitor --once --policy later.json", "")
	l.reboot("backup", "B")
	l.env["SYNOD_SERVICE_CERT"], l.env["SYNOD_POLICY"] = "", "later.json"
	hinted := l.run(0, approve+"--as m0 --as m1 --policy later.json --next-identity B/cert.pem --accept-loss 1000 --replace-original", steps)[1:]
	for _, line := range []string{"trust write --out later.json", "trust status", "user list", "monitor accept --state monitor/state.json"} {
		l.run(command.ExitUnverified, line, steps)
	}
	out := l.run(command.ExitUnverified, "status --as m0", "(?s).*"+steps)[0]
	if strings.Contains(out, "synod recovery approve") {
		t.Errorf("the member is sent back to the approval:\n%s", out)
	}

	fill := strings.NewReplacer("synod ", "", "URL", l.env["SYNOD_URL"], "KEY", testkit.Must(trusted.FirstFingerprint("B/cert.pem")))
	for _, line := range hinted {
		l.run(0, fill.Replace(line), "")
	}
	l.follows("restored.json")
}

// The restore also drops a recovery, so the loss spans two keys of the service.
func TestCommandsThatHaveSeenTheSameNameTheSameLoss(t *testing.T) {
	const write, figure = "proposal create --policy A.json --action trigger_ledger_chunk --vote --as m0 --as m1", `--accept-loss (\d+)`
	const restore = approve + "--as m0 --as m1 --policy A.json --next-identity C/cert.pem --replace-original"
	l := newLineage(t)
	l.backUp("A", "backup")
	l.run(0, write, "Accepted")
	l.reboot("A", "B")
	l.run(0, approve+"--as m0 --as m1 --as m2 --policy A.json --next-identity B/cert.pem", approved)
	l.run(0, write, "Accepted")
	l.run(0, "monitor --dir monitor --once --policy A.json", "")
	l.run(0, "status --as m0 --policy A.json", "")
	l.must(os.CopyFS("bystander", os.DirFS("state")))

	l.reboot("backup", "C")
	want := l.run(command.ExitUnverified, restore, figure)[1]
	l.run(command.ExitUnverified, restore, "in all, "+want+" or more transactions would be lost")
	l.run(0, restore+" --accept-loss "+want, "it lacks at least "+want+" transactions")
	l.env["XDG_STATE_HOME"] = "bystander"
	same := "--accept-loss " + want + `\b`
	l.run(0, "status --as m2 --policy A.json", same)
	l.run(command.ExitUnverified, "trust sign --as m2 --policy A.json", `hint: .*`+same)
	l.run(command.ExitUnverified, "monitor --dir monitor --once --policy A.json", "rollback")
	l.run(command.ExitUnverified, "monitor accept --dir monitor --policy A.json", same)
}
