//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"synod/internal/lab/testkit"
)

// found is open with the commands of the guide. The members' data has a spelling that the API server changes.
func (s fixture) found(name string, ann, bo member) service {
	s.t.Helper()
	dir := s.t.TempDir()
	write := func(file, text string) string {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			s.t.Fatal(err)
		}
		return filepath.Join(dir, file)
	}
	manifest := func(file, keyOfBo string) string {
		return write(file, fmt.Sprintf(`apiVersion: managed.synod/v1alpha1
kind: Network
metadata: {name: %s}
spec:
  application: sample
  members:
    - {certificate: %q, encryptionKey: %q, data: {weight: 1.0, identifier: ann, group: "R&D <é>", deputy: null}}
    - {certificate: %q, encryptionKey: %q, data: {identifier: bo}}
`, name, ann.CertPEM, ann.public, strings.TrimSpace(bo.CertPEM), keyOfBo))
	}
	s.pluginPrints(name+" created", "create", "-f", manifest("own.yaml", bo.public), "--charter-out", filepath.Join(dir, "own.json"))
	s.pluginPrints("wrote", "charter", "-f", manifest("other.yaml", s.newMember().public), "--charter-out", filepath.Join(dir, "other.json"))
	s.whole(name)

	v := service{fixture: s, name: name, members: []member{ann, bo}}
	v.routed()
	url := v.client().URL()
	certificate := write("service_cert.pem", string(v.certificate()))
	for who, m := range map[string]member{"ann": ann, "bo": bo} {
		write(who+"_cert.pem", m.CertPEM)
		write(who+"_privk.pem", m.KeyPEM)
		write(who+"_enc_pubk.pem", m.public)
	}
	synod := func(code int, want, line string) {
		cmd := exec.CommandContext(s.t.Context(), testkit.Repo("bin/synod"), strings.Fields(line)...) //nolint:gosec // the test's own commands
		cmd.Dir = dir
		cmd.Env = []string{"XDG_STATE_HOME=" + dir, "SYNOD_URL=" + url, "SYNOD_SERVICE_CERT=" + certificate}
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), want) {
			s.t.Fatalf("synod %s: got %v\n%swant exit code %d and %q", line, err, out, code, want)
		}
	}
	synod(3, "not founded as the charter says", "member activate --as ann --charter other.json")
	synod(0, "matches the charter", "member activate --as ann --as bo --charter own.json")
	v = v.withUser()
	synod(0, "wrote trust.json", "trust write --out trust.json")
	s.pluginPrints("All data: ann and bo together.", "status", name, "--url", url)
	s.pluginPrints("address is inside the cluster", "status", name)
	return v
}

// pluginPrints runs kubectl synod, which must succeed and print a text.
func (s fixture) pluginPrints(want string, args ...string) {
	s.t.Helper()
	out, err := s.plugin(args...)
	if err != nil || !strings.Contains(out, want) {
		s.t.Fatalf("kubectl synod %v: got %v\n%swant %q", args, err, out, want)
	}
}
