package attest_test

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
)

// TestEachPolicyMismatchHasItsOwnError has each way in which valid evidence fails a policy. Each
// has an error of its own, and the first in CCF's order counts.
func TestEachPolicyMismatchHasItsOwnError(t *testing.T) {
	const (
		digest   = "73973b78d70cc68353426de188db5dfc57e5b766e399935fb73a61127ea26d20"
		measured = "d0c9e2be22046e60779be88868cff64c2aa22047c15d3127ba495cee3fbc2854c5633f9da2096e6c64ae2b69bbff8082"
		did      = "did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1.2"
		// As GET /gov/service/join-policy returns.
		good = `{"sgx":{"measurements":[]},"snp":{"hostData":{"` + digest + `":""},"measurements":[],
"tcbVersions":{"00a00f11":{"boot_loader":4,"hexstring":"db18000000000004","microcode":219,"snp":24,"tee":0}},
"uvmEndorsements":{"` + did + `":{"ContainerPlat-AMD-UVM":{"svn":"100"}}}},"virtual":{"hostData":[],"measurements":[]}}`
	)
	q, data, nonce := recorded(t, "cleanroom-aci-1")
	q.UVMEndorsements = file(t, "uvm/ccf-uvm_0.2.9.cose")
	withoutUVM := func(q *attest.Quote) { q.UVMEndorsements = nil }
	for _, tc := range []struct {
		name     string
		old, new string // a change of the policy
		change   func(*attest.Quote)
		want     error
		text     string
	}{
		{name: "good"},
		{name: "measurement in place of endorsements", old: `"measurements":[],
`, new: `"measurements":["` + measured + `"],
`, change: withoutUVM},
		{name: "measurement beside endorsements that are not accepted", old: `"measurements":[],
`, new: `"measurements":["` + measured + `"],
`, change: func(q *attest.Quote) { q.UVMEndorsements = []byte{1} }},
		{"host data", digest, strings.Repeat("0", 64), nil, attest.ErrHostData, "host data is not in the policy: " + digest},
		{"host data before endorsements", digest, strings.Repeat("0", 64), func(q *attest.Quote) { q.UVMEndorsements = []byte{1} }, attest.ErrHostData, ""},
		{"measurement", "", "", withoutUVM, attest.ErrMeasurement, "measurement is not in the policy: " + measured},
		{"security version", `{"svn":"100"}`, `{"svn":"104"}`, nil, attest.ErrUVM, "svn 103 do not match any of the known UVM roots of trust"},
		{"a version that is not a number", `{"svn":"100"}`, `{"svn":"x"}`, nil, attest.ErrUVM, ""},
		{"feed", "ContainerPlat", "Other", nil, attest.ErrUVM, "feed ContainerPlat-AMD-UVM"},
		{"endorser", "76.59.1.2", "76.59.1.3", nil, attest.ErrUVM, ""},
		{"endorsements before TCB", `"boot_loader":4`, `"boot_loader":5`, func(q *attest.Quote) { q.UVMEndorsements = []byte{1} }, attest.ErrUVM, ""},
		{"processor", "00a00f11", "00a00f12", nil, attest.ErrTCB, "the policy has no minimum TCB version for CPUID 00a00f11"},
		{"boot loader", `"boot_loader":4`, `"boot_loader":5`, nil, attest.ErrTCB, "reported TCB db18000000000004 is too old: boot_loader is 4, the minimum for CPUID 00a00f11 is 5"},
		{"tee", `"tee":0`, `"tee":1`, nil, attest.ErrTCB, "tee is 0, the minimum for CPUID 00a00f11 is 1"},
		{"snp", `"snp":24`, `"snp":25`, nil, attest.ErrTCB, "snp is 24, the minimum for CPUID 00a00f11 is 25"},
		{"microcode", `"microcode":219`, `"microcode":220`, nil, attest.ErrTCB, "microcode is 219, the minimum for CPUID 00a00f11 is 220"},
		{"lower", `"microcode":219`, `"microcode":218`, nil, nil, ""},
		{"a part that the CPU does not have", `"tee":0`, `"tee":0,"fmc":0`, nil, attest.ErrTCB, "has fmc 0, but the CPU reports none"},
		{"a part that the policy does not have", `,"tee":0`, ``, nil, attest.ErrTCB, "has no tee, but the CPU reports one (0)"},
		{"evidence before all", digest, strings.Repeat("0", 64), func(q *attest.Quote) { q.Endorsements = nil }, attest.ErrInvalid, "Expected 3 endorsement certificates but got 0"},
	} {
		var policy attest.Policy
		text := strings.Replace(good, tc.old, tc.new, 1)
		if text == good && tc.old != "" {
			t.Fatalf("%s: %q is not in the policy", tc.name, tc.old)
		}
		if err := json.Unmarshal([]byte(text), &policy); err != nil {
			t.Fatal(err)
		}
		q := q
		if tc.change != nil {
			tc.change(&q)
		}
		v := attest.Verifier{Now: at("2026-12-18"), Nonce: nonce, Policy: &policy}
		claims, err := v.Verify(q, data)
		if !errors.Is(err, tc.want) || err != nil && !strings.Contains(err.Error(), tc.text) {
			t.Errorf("%s: %v, want %v with %q", tc.name, err, tc.want, tc.text)
		}
		if err == nil && (hex.EncodeToString(claims.Measurement) != measured || (claims.UVM == nil) != (len(policy.SNP.Measurements) > 0)) {
			t.Errorf("%s: got %+v, want the measurement %s, and UVM claims only if the policy lists no measurement", tc.name, claims, measured)
		}
		// Report data comes last, and is checked all the same.
		other := data
		other[0] ^= 1
		if want := tc.want; want == nil {
			if _, err := v.Verify(q, other); !errors.Is(err, attest.ErrReportData) {
				t.Errorf("%s, for another key: %v", tc.name, err)
			}
		} else if _, err := v.Verify(q, other); !errors.Is(err, want) {
			t.Errorf("%s, for another key: %v, want %v first", tc.name, err, want)
		}
	}
	if _, err := (attest.Verifier{Now: at("2026-12-18"), Nonce: [32]byte{1}}).Verify(q, data); !errors.Is(err, attest.ErrReportData) || !strings.Contains(err.Error(), "another nonce") {
		t.Errorf("another nonce: %v", err)
	}
	if _, err := (attest.Verifier{Now: at("2026-12-18"), Nonce: nonce, Policy: &attest.Policy{}}).Verify(q, data); !errors.Is(err, attest.ErrHostData) {
		t.Errorf("an empty policy: %v", err)
	}
}

// TestHardwarePolicyDoesNotAdmitVirtualEvidence has virtual evidence, which rows for hardware do
// not let in.
func TestHardwarePolicyDoesNotAdmitVirtualEvidence(t *testing.T) {
	evidence := file(t, "ccf_virtual_quote.json")
	q := attest.Quote{Format: attest.FormatVirtual, Evidence: evidence}
	var stated struct {
		HostData   string `json:"host_data"`
		ReportData []byte `json:"report_data"`
	}
	if err := json.Unmarshal(evidence, &stated); err != nil {
		t.Fatal(err)
	}
	good := attest.CodePolicy{HostData: []string{stated.HostData}, Measurements: []string{attest.VirtualMeasurement}}
	for name, tc := range map[string]struct {
		policy attest.Policy
		want   error
	}{
		"good":         {attest.Policy{Virtual: good}, nil},
		"host data":    {attest.Policy{Virtual: attest.CodePolicy{Measurements: good.Measurements}}, attest.ErrHostData},
		"measurement":  {attest.Policy{Virtual: attest.CodePolicy{HostData: good.HostData}}, attest.ErrMeasurement},
		"for hardware": {attest.Policy{SNP: attest.SNPPolicy{HostData: map[string]string{stated.HostData: ""}, Measurements: good.Measurements}}, attest.ErrHostData},
	} {
		if _, err := (attest.Verifier{Policy: &tc.policy}).Verify(q, attest.ReportData(stated.ReportData)); !errors.Is(err, tc.want) {
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
	}
}

// TestExplainListsEveryCheckAndFailure lists all checks, and all that fail in the policy.
func TestExplainListsEveryCheckAndFailure(t *testing.T) {
	root, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	chip, err := root.NewChip(simulated.Model{CPUFamily: 0x1a, CPUModel: 2, CPUStepping: 1, TCB: snp.TCB{1, 1, 1, 4, 0, 0, 0, 0x51}, ID: [64]byte{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	guest := simulated.Guest{Measurement: [48]byte{7}, HostData: [32]byte{8}}
	report, err := chip.Report(guest, [64]byte{9})
	if err != nil {
		t.Fatal(err)
	}
	q := attest.Quote{Format: attest.FormatSNP, Evidence: report, Endorsements: chip.Endorsements(), EndorsedTCB: "5100000004010101"}
	list := func(v attest.Verifier) string {
		var b strings.Builder
		for _, s := range v.Explain(q, attest.ReportData{9}) {
			result := "passed"
			if s.Skipped {
				result = "skipped"
			}
			if s.Err != nil {
				result = "failed"
			}
			b.WriteString(string(s.Check) + " " + result + "\n")
		}
		return b.String()
	}
	trusting := snp.Verifier{Roots: root}
	const proven = "report passed\nchain passed\nsignature passed\nguest policy passed\nchip passed\nendorsed TCB passed\n"
	for name, tc := range map[string]struct {
		v    attest.Verifier
		want string
	}{
		"AMD's roots":  {attest.Verifier{}, "report passed\nchain failed\n"},
		"no policy":    {attest.Verifier{SNP: trusting}, proven + "host data skipped\nmeasurement skipped\nTCB version skipped\nreport data passed\n"},
		"empty policy": {attest.Verifier{SNP: trusting, Policy: &attest.Policy{}}, proven + "host data failed\nmeasurement failed\nTCB version failed\nreport data passed\n"},
	} {
		if got := list(tc.v); got != tc.want {
			t.Errorf("%s:\n%swant\n%s", name, got, tc.want)
		}
	}
	// The policy that a service would make from this, its first node.
	claims, err := (attest.Verifier{SNP: trusting}).Verify(q, attest.ReportData{9})
	if err != nil {
		t.Fatal(err)
	}
	row, err := claims.SNP.TCBRow(claims.SNP.LowestTCB())
	if err != nil {
		t.Fatal(err)
	}
	if text, err := json.Marshal(row); err != nil || string(text) != `{"boot_loader":1,"fmc":1,"hexstring":"5100000004010101","microcode":81,"snp":4,"tee":1}` {
		t.Errorf("row %s, %v", text, err)
	}
	own := attest.Policy{SNP: attest.SNPPolicy{
		HostData: map[string]string{hex.EncodeToString(claims.HostData[:]): ""}, Measurements: []string{hex.EncodeToString(claims.Measurement)},
		TCBVersions: map[string]snp.MinimumTCB{claims.SNP.CPUID(): row},
	}}
	if _, err := (attest.Verifier{SNP: trusting, Policy: &own}).Verify(q, attest.ReportData{9}); err != nil {
		t.Errorf("the first node's own policy: %v", err)
	}
}
