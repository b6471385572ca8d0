package config

import (
	"slices"
	"strings"
	"testing"
)

func TestKeysOfTDXAndAzure(t *testing.T) {
	parse := func(keys string) (*Config, error) {
		return Parse([]byte(strings.Replace(smallest, "{", `{"attestation": {`+keys+`},`, 1)))
	}
	digest := strings.Repeat("aB", 32)
	c, err := parse(`"launch_document_sha256": "` + digest + `", "tdx_collateral_file": "intel", "tdx_collateral_servers": [{"url": "pccs.invalid:8081"},
		{"url": "pcs.invalid", "root_crl_url": "https://lists.invalid/root.der", "update": "early", "max_retries_count": 1}]`)
	if err != nil {
		t.Fatal(err)
	}
	want := []CollateralServer{
		{URL: "pccs.invalid:8081", Update: CollateralStandard, RetriesMax: DefaultEndorsementsRetries},
		{URL: "pcs.invalid", RootCRLURL: "https://lists.invalid/root.der", Update: CollateralEarly, RetriesMax: 1},
	}
	if a := c.Attestation; !slices.Equal(a.TDXCollateralServers, want) || a.TDXCollateralFile != "intel" || a.LaunchDocumentSHA256 != digest {
		t.Errorf("got %+v", a)
	}
	for keys, want := range map[string]string{
		`"launch_document_sha256": "abcd"`:                                       "launch_document_sha256 is not 64 hex digits",
		`"tdx_collateral_servers": [{}]`:                                         "url is required",
		`"tdx_collateral_servers": [{"url": "a", "update": "late"}]`:             `update is "late"`,
		`"tdx_collateral_servers": [{"url": "a", "root_crl_url": "http://b/c"}]`: "root_crl_url is not a URL that begins with https://",
	} {
		if _, err := parse(keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", keys, err, want)
		}
	}
}

func TestKeysThatShowAFileIsForHardware(t *testing.T) {
	for keys, want := range map[string]string{
		`"snp_endorsements_servers": [{"type": "AMD"}]`:                            "snp_endorsements_servers",
		`"tdx_collateral_servers": [{"url": "a.invalid"}]`:                         "tdx_collateral_servers",
		`"tdx_collateral_file": "intel"`:                                           "tdx_collateral_file",
		`"require_revocation_lists": true`:                                         "require_revocation_lists",
		`"allow_virtual_nodes": true`:                                              "allow_virtual_nodes",
		`"require_hardware": false, "snp_endorsements_servers": [{"type": "AMD"}]`: "",
		// What CCF's tools write for a virtual node.
		`"snp_endorsements_servers": [{"type": "THIM", "url": "$Fabric_NodeIPOrFQDN:2377"}]`:                             "",
		`"snp_endorsements_servers": [], "snp_security_policy_file": "$UVM_SECURITY_CONTEXT_DIR/security-policy-base64"`: "",
	} {
		c := mustParse(t, strings.Replace(smallest, "{", `{"attestation": {`+keys+`},`, 1))
		if c.Attestation.HardwareKey != want {
			t.Errorf("%s: got %q, want %q", keys, c.Attestation.HardwareKey, want)
		}
	}
}
