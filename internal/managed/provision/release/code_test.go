package release

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// TestCodeMatchesAPolicyThatMembersChanged compares the code of a release with a join policy that members may have changed.
func TestCodeMatchesAPolicyThatMembersChanged(t *testing.T) {
	policy := CodeOf(&attest.Policy{
		Virtual: attest.CodePolicy{HostData: []string{"v"}, Measurements: []string{"the same for all"}},
		SNP: attest.SNPPolicy{
			HostData: map[string]string{"a": "", "b": "a policy"}, Measurements: []string{"m"},
			TCBVersions: map[string]snp.MinimumTCB{"00a00f11": {}}, UVMEndorsements: map[string]map[string]attest.UVMMinimum{"did:x": {"f": {SVN: "200"}, "old": {SVN: "1"}}},
		},
	})
	b := Release{HostData: "v", Allow: Code{SNPHostData: {"b"}, SNPEndorsement: {"did:x f 100"}, SNPMinimumTCB: {"00a00f11 db18000000000004"}}}.Code()
	if !policy.Has(b) {
		t.Error("members raised the security version of a feed: the release may still join")
	}
	for name, c := range map[string]Code{
		"other host data": {SNPHostData: {"c"}}, "another feed": {SNPEndorsement: {"did:x g 1"}}, "another CPU": {SNPMinimumTCB: {"00a10f11 0"}}, "another binary": Release{HostData: "w"}.Code(),
	} {
		if policy.Has(c) {
			t.Errorf("%s may join", name)
		}
	}
	replaced := policy.Without(b)
	if d := cmp.Diff(Code{VirtualHostData: {"v"}, VirtualMeasurement: {"the same for all"}, SNPHostData: {"a"}, SNPMeasurement: {"m"}, SNPEndorsement: {"did:x old"}}, replaced); d != "" {
		t.Error(d)
	}
	var said []string
	for _, a := range replaced.Removals() {
		said = append(said, a.Name)
	}
	if got := strings.Join(said, " "); got != "remove_snp_host_data remove_snp_measurement remove_snp_uvm_endorsement remove_virtual_host_data remove_virtual_measurement" {
		t.Errorf("got %v, want the five actions that remove SNP and virtual code", got)
	}
	if d := cmp.Diff(map[string]any{"did": "did:x", "feed": "old"}, replaced.Removals()[2].Args); d != "" {
		t.Error(d)
	}
	// The way that virtual networks go: one binary replaces another.
	if d := cmp.Diff(Code{VirtualHostData: {"v"}}, Code{VirtualHostData: {"v", "w"}, VirtualMeasurement: {"the same for all"}}.Without(Release{HostData: "w"}.Code())); d != "" {
		t.Error(d)
	}
}

// TestEachPlatformCountsAsHardware: the operator must not ask such a network to admit virtual nodes.
func TestEachPlatformCountsAsHardware(t *testing.T) {
	code := attest.CodePolicy{HostData: []string{"h"}, Measurements: []string{"m"}}
	for name, p := range map[string]attest.Policy{
		"SEV-SNP": {SNP: attest.SNPPolicy{HostData: map[string]string{"h": ""}}}, "TDX": {TDX: attest.TDXPolicy{CodePolicy: code}}, "Azure": {AzureCVM: code},
	} {
		if !CodeOf(&p).HardwareOnly() {
			t.Errorf("%s alone is not hardware only", name)
		}
		if p.Virtual = code; CodeOf(&p).HardwareOnly() {
			t.Errorf("%s with virtual nodes is hardware only", name)
		}
	}
	// No release has code for these two, so none replaces what members have allowed.
	if got := CodeOf(&attest.Policy{TDX: attest.TDXPolicy{CodePolicy: code}, AzureCVM: code}).Without(Code{SNPHostData: {"new"}}); len(got) != 0 {
		t.Errorf("a release replaces %v", got)
	}
}
