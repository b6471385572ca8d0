package serve

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCommandLineOfCCF6(t *testing.T) {
	for _, c := range []struct {
		platform, level string
		code, warnings  int
	}{
		{"Virtual", "Info", exitOK, 3},
		{"Virtual", "Fatal", exitOK, 0},
		{"SGX", "Info", exitValidation, 0},
	} {
		file := filepath.Join(t.TempDir(), "node.json")
		text := `{"enclave": {"type": "Release", "platform": "` + c.platform + `"},
		"network": {"node_to_node_interface": {"bind_address": "127.0.0.1:0"}, "rpc_interfaces": {"main": {"bind_address": "127.0.0.1:0"}}},
		"command": {"type": "Join", "join": {"target_rpc_address": "127.0.0.1:1"}}}`
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		code := Run(nil, []string{"--config", file, "--check", "--enclave-file", "libjs_generic.virtual.so", "--enclave-log-level", c.level}, &out)
		if code != c.code || strings.Count(out.String(), "Configuration warning") != c.warnings {
			t.Errorf("%+v: exit code %d\n%s", c, code, &out)
		}
	}
}
