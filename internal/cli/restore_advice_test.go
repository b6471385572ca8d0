package cli

import (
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
