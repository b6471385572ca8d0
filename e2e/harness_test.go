package e2e

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/lab/launcher"
	"synod/internal/lab/testkit"
)

// commitRoute succeeds as soon as a node belongs to a service, also to one that is not open.
const commitRoute = "/node/commit"

// in runs commands in dir. Its limit is short, because these commands install nothing.
func in(dir string) harness.Runner { return harness.Runner{Dir: dir, Timeout: 2 * time.Minute} }

// verify asks CCF's Python package; it returns what it says.
func verify(t testing.TB, args ...string) (string, bool) {
	t.Helper()
	args = append([]string{testkit.Repo("e2e", "python", "verify.py")}, args...)
	out, errs, code := in(".").Try(t, testkit.Repo(".venv", "bin", "python3"), args...)
	return out + errs, code == 0
}

// prepare makes a directory with what a Start node reads, and its
// configuration, which change may change.
func prepare(t testing.TB, change func(cfg map[string]any)) string {
	t.Helper()
	dir := t.TempDir()
	in(dir).Run(t, harness.Bin("synod"), "member", "keygen", "--name", "member0", "--enc-key")
	var constitution []any
	for _, part := range []string{"default/actions.js", "default/validate.js", "sandbox/resolve.js", "default/apply.js"} {
		constitution = append(constitution, testkit.Repo("constitutions", part))
	}
	cfg := launcher.NewConfig(launcher.StartCommand("", launcher.MemberConfig("member0")))
	cfg.Set("command.start.constitution_files", constitution)
	cfg.Set("network.rpc_interfaces.main.endorsement.authority", "Service")
	cfg.Set("output_files.node_certificate_file", "node.pem")
	cfg.Set("output_files.sealed_ledger_secret_location", "sealed")
	if change != nil {
		change(cfg)
	}
	testkit.NoError(t, cfg.Write(dir))
	return dir
}

// start runs one of bin's node binaries in a directory from prepare.
func start(t testing.TB, dir, binary string) *harness.Node {
	t.Helper()
	var cfg launcher.Config
	text := harness.ReadText(t, filepath.Join(dir, launcher.ConfigFile))
	testkit.NoError(t, json.Unmarshal([]byte(text), &cfg))
	return harness.StartNode(t, harness.Bin(binary), dir, cfg)
}

// startSandbox runs the TypeScript sample, with more flags, and waits until the
// service is open.
func startSandbox(t *testing.T, flags ...string) harness.Sandbox {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "service")
	args := []string{"--app", testkit.Repo("examples", "logging-ts"), "--dir", dir, "--address", "127.0.0.1:0"}
	started := harness.Runner{Timeout: time.Minute}.StartSandbox(t, append(args, flags...)...)
	// Users' scripts read sandbox.json, so these tests go by that file and not by the output.
	s := harness.Sandbox{Process: started.Process}
	text := harness.ReadText(t, filepath.Join(dir, "sandbox.json"))
	testkit.NoError(t, json.Unmarshal([]byte(text), &s))
	return s
}
