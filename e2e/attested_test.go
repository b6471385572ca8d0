//go:build e2e

package e2e

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

const attestationPage = "docs/security/attestation.md"

// TestPolicyGuideRuns writes a policy file and checks a service as docs/security/attestation.md does, and
// wants the output that the page shows, in its order.
func TestPolicyGuideRuns(t *testing.T) {
	t.Parallel()
	guide := harness.PageSection(t, attestationPage, "Write the policy file") +
		harness.PageSection(t, attestationPage, "Check what runs")
	script := append([]string{"SYNOD_SOURCE='" + testkit.Repo() + "'\n"}, harness.Commands(t, guide, 6)...)
	_, out := harness.RunBlocks(t, script)
	shown := strings.Join(harness.CodeBlocks(guide, "text"), "…")
	if shown == "" {
		t.Fatalf("%s shows no output", attestationPage)
	}
	for want := range strings.SplitSeq(shown, "…") {
		_, rest, found := strings.Cut(out, strings.TrimSpace(want))
		if !found {
			t.Fatalf("the page shows %q, but the remaining output is:\n%s", want, out)
		}
		out = rest
	}
}

// TestAttestationCommandsRun types two guides in the service of docs/operate/nodes.md: it moves from
// virtual nodes to simulated SEV-SNP machines, and then to new code.
func TestAttestationCommandsRun(t *testing.T) {
	t.Parallel()
	operate := harness.PageCommands(t, "docs/operate/nodes.md", 8)
	update := harness.Commands(t, harness.PageSection(t, attestationPage, "Update the code"), 2)
	move := harness.Commands(t, harness.PageSection(t, attestationPage, "Move from virtual nodes"), 2)
	allow, disallow, firmware, virtual := update[0], update[1], move[0], move[1]
	replace := 0
	for i, b := range operate {
		if strings.HasPrefix(b, "replace()") {
			replace = i
		}
	}
	if replace == 0 {
		t.Fatal("docs/operate/nodes.md replaces no nodes")
	}

	bin := t.TempDir()
	in(testkit.Repo()).Run(t, "go", "build", "-o", filepath.Join(bin, "synod-node"), "./e2e/snpnode")
	in(bin).Run(t, filepath.Join(bin, "synod-node"), "--make-root", "root.pem")
	machine := func(name string, fields map[string]any) string {
		fields["root"] = "root.pem"
		text, err := json.Marshal(fields)
		if err == nil {
			err = os.WriteFile(filepath.Join(bin, name), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		return "export SYNOD_SIMULATED_SNP=" + filepath.Join(bin, name) + "\n"
	}
	// code sets the variables of the page for a build, and has later nodes run it.
	code := func(which, letter string) string {
		policy := "policy of " + letter + "\n" // as editors end a file
		digest, measurement := sha256.Sum256([]byte(policy)), strings.Repeat(letter, 96)
		return machine(letter, map[string]any{"measurement": measurement, "security_policy": policy}) +
			fmt.Sprintf("printf %%s '%s' > new-policy.rego; %s_host_data=%x %[2]s_measurement=%[4]s\n", policy, which, digest, measurement)
	}
	script := []string{"export PATH=" + bin + ":$PATH\n" + machine("virtual", map[string]any{"virtual": true})}
	script = append(script, operate[:replace]...)
	script = append(script,
		code("new", "a"), allow, "cpuid=00a00f11 tcb=db18000000000004\n", firmware, operate[replace],
		`get "/gov/service/join-policy?api-version=2024-07-01" > policy.json
virtual_host_data=$(sha256sum $(which synod-node) | cut -d' ' -f1) virtual_measurement="Insecure hard-coded virtual measurement v1"
`, virtual,
		"old_host_data=$new_host_data old_measurement=$new_measurement\n", code("new", "b"), allow,
		"replace node4 127.0.0.1:8004 node8 127.0.0.1:8008 127.0.0.1:8108\n", disallow,
		`get "/gov/service/join-policy?api-version=2024-07-01"; get "/node/attestations/self?nonce=$(openssl rand -hex 32)"`+"\n",
	)
	dir, out := harness.RunBlocks(t, script)
	before, err := os.ReadFile(filepath.Join(dir, "policy.json"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(before), "Insecure hard-coded") {
		t.Errorf("the policy of the virtual service: %s", before)
	}
	last := out[strings.LastIndex(out, "# "):]
	for _, want := range []string{`"policy of b\n"`, strings.Repeat("b", 96), `"format":"AMD_SEV_SNP_v1"`, `"virtual":{"hostData":[],"measurements":[]}`} {
		if !strings.Contains(last, want) {
			t.Errorf("at the end, the service does not say %s:\n%s", want, last)
		}
	}
	if strings.Contains(last, "policy of a") || strings.Contains(last, strings.Repeat("a", 96)) {
		t.Errorf("the old code may still join:\n%s", last)
	}
}
