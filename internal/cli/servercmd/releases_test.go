//go:build linux && !nonodes

package servercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod/internal/managed/provision/release"
)

func TestPolicyFileBecomesTheCodeThatMembersAllow(t *testing.T) {
	digest, measurement := strings.Repeat("ab", 32), strings.Repeat("cd", 48)
	for name, tc := range map[string]struct {
		text string
		want release.Code
		err  string
	}{
		"a container on Azure": {
			`{"format":"synod attestation policy 1","snp":{"host_data":[{"value":"` + strings.ToUpper(digest) + `","comment":"release 2"}],"measurements":[],
			"uvm_endorsements":[{"did":"did:x509:0:x","feed":"ContainerPlat-AMD-UVM","svn":"100"}],
			"minimum_tcb":[{"cpuid":"00a00f11","boot_loader":4,"tee":0,"snp":24,"microcode":219}]}}`,
			release.Code{
				release.SNPHostData: {digest}, release.SNPEndorsement: {"did:x509:0:x ContainerPlat-AMD-UVM 100"}, release.SNPMinimumTCB: {"00a00f11 db18000000000004"},
			},
			"",
		},
		"the response of a service": {
			`{"snp":{"hostData":{"` + digest + `":""},"measurements":["` + measurement + `"],"tcbVersions":{},"uvmEndorsements":{}},"virtual":{"hostData":[],"measurements":[]}}`,
			release.Code{release.SNPHostData: {digest}, release.SNPMeasurement: {measurement}},
			"",
		},
		"chips": {
			`{"format":"synod attestation policy 1","snp":{"host_data":[{"value":"` + digest + `"}],"chips":[{"value":"59790fb1c39f35c1"}]}}`,
			nil, "set_snp_chips",
		},
		"platform flags": {
			`{"format":"synod attestation policy 1","snp":{"host_data":[{"value":"` + digest + `"}],"platform_flags":{"smt_enabled":false}}}`,
			nil, "set_snp_platform_flags",
		},
		"chips in the response of a service": {
			`{"snp":{"hostData":{"` + digest + `":""},"chipIds":["59790fb1c39f35c1"]},"virtual":{"hostData":[],"measurements":[]}}`,
			nil, "set_snp_chips",
		},
		"virtual code":    {`{"format":"synod attestation policy 1","virtual":{"host_data":[{"value":"` + digest + `"}],"measurements":[]}}`, nil, "has no code for AMD SEV-SNP"},
		"not a policy":    {`{"name":"x"}`, nil, "not a policy file"},
		"half a firmware": {`{"format":"synod attestation policy 1","snp":{"host_data":[{"value":"` + digest + `"}],"measurements":[],"minimum_tcb":[{"cpuid":"00a00f11","snp":24}]}}`, nil, "needs boot_loader"},
	} {
		file := filepath.Join(t.TempDir(), "policy.json")
		if err := os.WriteFile(file, []byte(tc.text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := releaseCode(file)
		if (err == nil) != (tc.err == "") || err != nil && !strings.Contains(err.Error(), tc.err) {
			t.Errorf("%s: got %v, want %q", name, err, tc.err)
		}
		if d := cmp.Diff(tc.want, got); d != "" {
			t.Errorf("%s: (-want +got)\n%s", name, d)
		}
	}
	if got, err := releaseCode(""); got != nil || err != nil {
		t.Errorf("no file: got %v, %v, want neither code nor an error", got, err)
	}
}
