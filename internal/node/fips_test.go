package node_test

import (
	"crypto/fips140"
	"os"
	"os/exec"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestServiceRunsAndRecoversInFIPSMode runs services in processes with GODEBUG=fips140=on: one node from its start to its
// recovery, and several with evidence of hardware.
func TestServiceRunsAndRecoversInFIPSMode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	if fips140.Enabled() {
		t.Skip("this is such a process")
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^(TestPlantedSecretsAppearInNoLogResponseOrFile|TestSNPNodesWithOtherCodeAreRefused)$", "-test.v")
	cmd.Env = append(os.Environ(), "GODEBUG=fips140=on")
	out, err := cmd.CombinedOutput()
	for _, name := range []string{"TestPlantedSecretsAppearInNoLogResponseOrFile", "TestSNPNodesWithOtherCodeAreRefused"} {
		if err != nil || !strings.Contains(string(out), "--- PASS: "+name+" ") {
			t.Fatalf("%s: got %v, want it to pass:\n%s", name, err, out)
		}
	}
}
