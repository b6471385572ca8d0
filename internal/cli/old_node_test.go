package cli

import (
	"os"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/base/oldest"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/tee"
)

func TestStatusAsksToUpgradeANodeWithAnAdvisory(t *testing.T) {
	tier.Check(t)
	for release, warns := range map[string]bool{"synod-0.6.0": true, "synod-" + oldest.Fixed: false} {
		t.Run(release, func(t *testing.T) {
			t.Chdir(t.TempDir())
			f := &consortium{t: t, release: release, env: map[string]string{"XDG_STATE_HOME": "state"}}
			f.newShareHolder("m")
			f.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
			f.node("n", `"type": "Start", "start": {"constitution_files": ["constitution.js"],
  "members": [{"certificate_file": "m_cert.pem", "encryption_public_key_file": "m_enc_pubk.pem"}]}`, tee.Virtual())
			out := f.run(1, "status", "(?s).*not open.*")[0]
			if strings.Contains(out, "runs "+release+": "+oldest.AdvisoryAdvice) != warns {
				t.Errorf("got this, want a warning: %t\n%s", warns, out)
			}
		})
	}
}

func TestOldNodeIsRefusedBeforeAnythingChanges(t *testing.T) {
	tier.Check(t)
	t.Chdir(t.TempDir())
	f := &consortium{t: t, release: "synod-0.5.0", env: map[string]string{"XDG_STATE_HOME": "state"}}
	f.newShareHolder("m")
	f.must(os.WriteFile("constitution.js", []byte(constitutions.Default()), 0o600))
	f.node("old", `"type": "Start", "start": {"constitution_files": ["constitution.js"],
  "members": [{"certificate_file": "m_cert.pem", "encryption_public_key_file": "m_enc_pubk.pem"}]}`, tee.Virtual())
	f.env["XDG_STATE_HOME"] = "untouched"
	for _, line := range []string{
		"status", "keeper status", "keeper setup --as m --dir keeper", "monitor --once --dir monitor",
		"member activate --as m", "proposal create --action trigger_snapshot --as m", "trust sign --as m", "recovery approve --as m",
	} {
		f.run(1, line, `(?s)runs "synod-0.5.0".*hint: upgrade the service to 0.6.0 first`)
	}
	for _, name := range []string{"untouched", "keeper", "monitor/state.json"} {
		_, err := os.Stat(name)
		if err == nil {
			t.Errorf("a refused command has written %s", name)
		}
	}

	// People still have to look at an old service, and to save its ledger.
	f.run(0, "member list", "Accepted")
	f.run(0, "proposal list", "")
}
