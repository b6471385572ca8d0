package serve

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestNodeAcceptsFIPSOnAndRefusesFIPSOnly starts nodes in the modes of Go's cryptography. They end at once, because their
// configuration names no interface that exists.
func TestNodeAcceptsFIPSOnAndRefusesFIPSOnly(t *testing.T) {
	if os.Getenv("SYNOD_TEST_FIPS") != "" {
		os.Exit(Run(nil, []string{"--config", "node.json"}, os.Stdout))
	}
	const configuration = `{"network": {"node_to_node_interface": {"bind_address": "127.0.0.1:0"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:0"}}},
		"command": {"type": "Join", "service_certificate_file": "none.pem", "join": {"target_rpc_address": "127.0.0.1:1"}}}`
	for mode, c := range map[string]struct {
		want string
		not  string
	}{
		"off":  {"open none.pem", "FIPS 140-3"},
		"on":   {"FIPS 140-3 mode is on", "forbids"},
		"only": {"GODEBUG=fips140=only forbids the encryption of the ledger", "none.pem:"},
	} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestNodeAcceptsFIPSOnAndRefusesFIPSOnly$")
		cmd.Env, cmd.Dir = append(os.Environ(), "SYNOD_TEST_FIPS=1", "GODEBUG=fips140="+mode), t.TempDir()
		if err := os.WriteFile(cmd.Dir+"/node.json", []byte(configuration), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := cmd.CombinedOutput()
		if err == nil || !strings.Contains(string(out), c.want) || strings.Contains(string(out), c.not) {
			t.Errorf("%s: got %v, want output with %q and without %q:\n%s", mode, err, c.want, c.not, out)
		}
	}
}
