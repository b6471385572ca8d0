package config

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestFilesOfOtherReleasesKeepTheirMeaning compares files of other releases with the files that
// must mean the same.
func TestFilesOfOtherReleasesKeepTheirMeaning(t *testing.T) {
	before := func(key string) func(string) string {
		return func(more string) string { return strings.Replace(smallest, key, more+", "+key, 1) }
	}
	top, network, start := before(`"command":`), before(`"rpc_interfaces"`), before(`"members"`)
	iface := before(`"bind_address": "127.0.0.1:8000"`)
	recovering := func(more string) string {
		text := before(`"start"`)(`"recover": {"previous_service_identity_file": "<p>"` + more + `}`)
		return strings.Replace(text, `"Start"`, `"Recover"`, 1)
	}
	hardware := top(`"attestation": {"require_hardware": true}`)
	for name, tc := range map[string]struct{ text, same, findings string }{
		"virtual of 3": {top(`"enclave": {"file": "a.so", "type": "Virtual"}`), smallest, "file ignored, type ignored"},
		"virtual of 6": {top(`"enclave": {"type": "Release", "platform": "Virtual"}`), smallest, "type ignored, platform ignored"},
		"virtual with AMD": {
			top(`"enclave": {"platform": "Virtual"}, "attestation": {"snp_endorsements_servers": [{"type": "AMD"}]}`),
			top(`"attestation": {"require_hardware": false, "snp_endorsements_servers": [{"type": "AMD"}]}`), "platform ignored",
		},
		"SNP":               {top(`"enclave": {"platform": "SNP"}`), hardware, "platform mapped"},
		"SGX":               {top(`"enclave": {"platform": "SGX"}`), hardware, "platform refused"},
		"no platform":       {top(`"enclave": {"file": "a.enclave.so.signed"}`), hardware, "file ignored, platform mapped"},
		"decided":           {top(`"enclave": {"platform": "SGX"}, "attestation": {"require_hardware": false}`), smallest, "platform ignored"},
		"CFT":               {top(`"consensus": {"type": "CFT"}`), smallest, "type ignored"},
		"BFT":               {top(`"consensus": {"type": "BFT"}`), smallest, "type refused"},
		"ACME":              {network(`"acme": {"configurations": {"a": {"contact": ["b"]}}}`), smallest, "acme lost"},
		"ACME unused":       {network(`"acme": {"configurations": {}}`), smallest, "acme ignored"},
		"ACME signer":       {iface(`"endorsement": {"authority": "ACME", "acme_configuration": "a"}`), smallest, "acme_configuration lost, authority lost"},
		"udp of 3":          {iface(`"protocol": "udp"`), iface(`"protocol": "udp", "app_protocol": "QUIC"`), "app_protocol mapped"},
		"sealing":           {top(`"sealing_recovery": {"location": {"name": "a"}}`), smallest, "sealing_recovery refused"},
		"threads":           {top(`"worker_threads": 64, "node_to_node": {}`), smallest, "node_to_node ignored, worker_threads ignored"},
		"too large":         {top(`"ledger": {"max_transaction_size": "100MB"}`), smallest, "max_transaction_size lost"},
		"null":              {top(`"files_cleanup": {"max_snapshots": null, "max_committed_ledger_chunks": null}`), smallest, ""},
		"fraction":          {iface(`"max_open_sessions_soft": 1.0e1`), iface(`"max_open_sessions_soft": 10`), ""},
		"not selected":      {before(`"start"`)(`"recover": {"constitution_files": ["a"]}`), smallest, ""},
		"variable":          {top(`"attestation": {"environment": {"security_policy": "P", "uvm_endorsements": null}}`), smallest, "security_policy refused, uvm_endorsements ignored"},
		"ML-DSA at a start": {start(`"service_mldsa_parameter_set": "ML-DSA-65"`), smallest, "service_mldsa_parameter_set lost"},
		"ML-DSA at a recovery": {
			recovering(`, "service_mldsa_parameter_set": "ML-DSA-65"`), recovering(""), "service_mldsa_parameter_set lost",
		},
		"reconfiguration": {
			start(`"service_configuration": {"recovery_threshold": 0, "reconfiguration_type": "TwoTransaction"}`),
			smallest, "reconfiguration_type refused",
		},
		"directory": {
			top(`"attestation": {"environment": {"security_context_directory": "D"}, "snp_endorsements_file": "<e>"}`),
			top(`"attestation": {"snp_security_policy_file": "$D/security-policy-base64", "snp_uvm_endorsements_file": "$D/reference-info-base64", "snp_endorsements_file": "<e>"}`),
			"security_context_directory mapped",
		},
		"server": {
			top(`"attestation": {"snp_endorsements_servers": [{"type": "AMD"}]}`),
			top(`"attestation": {"snp_endorsements_servers": [{"type": "AMD", "url": "kdsintf.amd.com"}]}`), "",
		},
		"to_backup": {
			iface(`"redirections": {"to_backup": {"kind": "NodeByRole"}}`),
			iface(`"redirections": {"to_backup": {"kind": "NodeByRole", "target": {"role": "backup"}}}`), "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			translated, findings, err := Translate([]byte(tc.text))
			if err != nil {
				t.Fatal(err)
			}
			var short []string
			for _, f := range findings {
				short = append(short, f.Path[strings.LastIndexByte(f.Path, '.')+1:]+" "+string(f.Kind))
			}
			if got := strings.Join(short, ", "); got != tc.findings {
				t.Errorf("findings %q, want %q", got, tc.findings)
			}
			got := mustParse(t, string(translated))
			if d := cmp.Diff(mustParse(t, tc.same), got, asWritten); d != "" || len(got.Findings) > 0 {
				t.Errorf("translated: %v\n%s", got.Findings, d)
			}
			if _, err := Parse([]byte(tc.text)); (err != nil) != strings.Contains(tc.findings, "refused") {
				t.Errorf("Parse: %v", err)
			}
		})
	}
}

// The node decodes Raw into whole numbers.
func TestRawHasWholeNumbers(t *testing.T) {
	c := mustParse(t, strings.Replace(smallest, `:8000"`, `:8000", "forwarding_timeout_ms": 5.0`, 1))
	if got := string(c.Network.RPCInterfaces["main"].Raw); !strings.HasSuffix(got, ": 5}") {
		t.Errorf("got %v, want an interface that ends with the value 5", got)
	}
}
