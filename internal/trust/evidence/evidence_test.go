package evidence_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"synod/internal/base/hint"
	"synod/internal/crypto/attest"
	"synod/internal/trust/evidence"
)

// file reads a file below testdata of package attest.
func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", "..", "crypto", "attest", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

var then = time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)

// options are those for endorsements in files, as a user has them.
func options(t testing.TB, files ...string) evidence.Options {
	t.Helper()
	o := evidence.Options{Time: then}
	for _, name := range files {
		add := o.Endorsements.Add
		if strings.HasSuffix(name, ".cose") {
			add = o.Endorsements.AddUVM
		}
		if err := add(file(t, name)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	return o
}

func check(t testing.TB, b []byte, o evidence.Options) *evidence.Result {
	t.Helper()
	all, err := evidence.Read(b)
	if err != nil || len(all) != 1 {
		t.Fatalf("%d reports, %v", len(all), err)
	}
	return evidence.Check(&all[0], o)
}

// failed returns the name and the text of the step that failed.
func failed(r *evidence.Result) string {
	for _, s := range r.Steps {
		if s.Result == evidence.Failed {
			return s.Name + ": " + s.Text
		}
	}
	return ""
}

// TestRecordedEvidenceGetsTheRightVerdict gives all recorded evidence to the verifier as files.
func TestRecordedEvidenceGetsTheRightVerdict(t *testing.T) {
	const old = "report: Attestation version is 2 not >= expected minimum 3"
	for name, want := range map[string]string{
		"tav-milan": "", "tav-genoa": "", "tav-turin": "", "cleanroom-aci-1": "", "cleanroom-cvm": "",
		"google-milan-v2": old, "kms": old, "sidecar": old, "trustee-vcek": old,
		"trustee-vlek": "chain: The chain of signatures from the root of trust to this attestation is broken", // expired
	} {
		r := check(t, file(t, "testdata/snp/"+name+".report"), options(t, "testdata/snp/"+name+".pem"))
		if got := failed(r); got != want || r.Accepted != (want == "") || r.Accepted != r.Hardware {
			t.Errorf("%s: %q, want %q: %+v", name, got, want, r)
		}
		if want != "" && r.Hint == "" {
			t.Errorf("%s: no advice", name)
		}
	}

	// A provider's key is accepted only by a policy that allows it.
	o := options(t, "testdata/snp/trustee-vlek.pem")
	o.Time = time.Date(2025, 6, 1, 0, 0, 0, 0, time.UTC)
	report := file(t, "testdata/snp/trustee-vlek.report")
	if got := failed(check(t, report, o)); got != "guest policy: Attestation report must be signed by VCEK: 1" {
		t.Errorf("a provider's key: %s", got)
	}
	o.Policy = &evidence.Policy{SNP: &evidence.SNP{AllowVLEK: true}}
	if got := failed(check(t, report, o)); !strings.HasPrefix(got, "host data: ") {
		t.Errorf("a provider's key that is allowed: %s", got)
	}
}

// TestTDXQuotesAreCheckedAgainstIntelsCollateral has quotes with the responses of Intel's service,
// as curl writes them.
func TestTDXQuotesAreCheckedAgainstIntelsCollateral(t *testing.T) {
	const data = "tdx/testdata/"
	collateral := []string{data + "google-sample_tcbInfo_response", data + "google-sample_qeIdentity_response", data + "google-tcbinfo.chain"}
	lists := append([]string{data + "google-pckcrl", data + "google-pckcrl.chain", data + "google-rootcrl.der"}, collateral...)
	for _, tc := range []struct {
		quote string
		files []string
		want  string
	}{
		{"google-cos-113-tdx-quote.dat", nil, ""},
		{"google-tdx_prod_quote_SPR_E4.dat", nil, ""},
		{"google-tdx_prod_quote_SPR_E4.dat", collateral, "chip: the collateral rejects this machine: no matching TCB level found"},
		{"google-tdx_prod_quote_SPR_E4.dat", lists, "chip: the collateral rejects this machine: no matching TCB level found"},
		{"google-tdx_prod_quote_SPR_E4.dat", lists[:1], "revocation: the revocation lists cannot be checked without Intel's tcbInfo and enclaveIdentity for family "},
		{"google-tdx_prod_quote_SPR_E4.dat", lists[1:], "chip: want both revocation lists"},
		{"trustee-azure-td-quote.bin", []string{data + "trustee-tcbInfo.json", data + "trustee-enclaveIdentity.json", data + "google-tcbinfo.chain"}, ""},
		{"trustee-tdx_quote_4.dat", nil, "guest policy: the guest's attributes allow debugging, so the host can read its memory"},
		{"trustee-tdx_quote_5.dat", nil, "guest policy: a service TD is bound to the guest"},
		{"google-quote_v5_sample.dat", nil, ""},
	} {
		o := options(t, tc.files...)
		o.Time = time.Time{} // the date of the collateral, or the present
		if got := failed(check(t, file(t, data+tc.quote), o)); !strings.HasPrefix(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s with %d files: %q, want %q", tc.quote, len(tc.files), got, tc.want)
		}
	}
	// No policy accepts a quote without collateral.
	o := options(t)
	o.Policy = &evidence.Policy{TDX: &evidence.TDX{}}
	if r := check(t, file(t, data+"google-cos-113-tdx-quote.dat"), o); r.Accepted {
		t.Errorf("an empty policy accepts a quote: %+v", r)
	}
}

// TestReportIsReadInEveryForm has one report in all forms in which people have it.
func TestReportIsReadInEveryForm(t *testing.T) {
	report, certs, uvm := file(t, "testdata/snp/cleanroom-aci-1.report"), file(t, "testdata/snp/cleanroom-aci-1.pem"), file(t, "testdata/uvm/ccf-uvm_0.2.9.cose")
	b64 := base64.StdEncoding.EncodeToString
	wide := []byte{0xFF, 0xFE}
	for _, u := range utf16.Encode([]rune(b64(report) + "\r\n")) {
		wide = append(wide, byte(u), byte(u>>8)) //nolint:gosec // a test's numbers are small
	}
	var lines strings.Builder
	for rest := hex.EncodeToString(report); rest != ""; rest = rest[min(60, len(rest)):] {
		lines.WriteString(rest[:min(60, len(rest))] + "\n")
	}
	object := func(v any) []byte {
		text, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	type o = map[string]any
	node := o{"node_id": "00", "format": "AMD_SEV_SNP_v1", "raw": report, "endorsements": certs, "uvm_endorsements": uvm, "measurement": "x"}
	alone := map[string][]byte{
		"binary": report, "base64": []byte(b64(report)), "URL base64": []byte(base64.RawURLEncoding.EncodeToString(report)),
		"hex": []byte(lines.String()), "0x": []byte("0x" + strings.ToUpper(hex.EncodeToString(report))), "PowerShell": wide,
	}
	for name, b := range alone {
		if got := failed(check(t, b, options(t, "testdata/snp/cleanroom-aci-1.pem", "testdata/uvm/ccf-uvm_0.2.9.cose"))); got != "" {
			t.Errorf("%s: got %s, want no failed step", name, got)
		}
	}
	whole := map[string][]byte{
		"a node's response": object(node),
		"/node/quotes":      object(o{"quotes": []any{node}}),
		"sidecar":           object(o{"evidence": report, "endorsements": certs, "uvm_endorsements": uvm, "endorsed_tcb": "db18000000000004"}),
		"cleanroom":         object(o{"certificate": "-----BEGIN", "report": o{"snpCACI": o{"attestation": report, "platformCertificates": certs, "uvmEndorsements": uvm}}}),
		"as base64 of JSON": []byte(b64(object(node))),
	}
	for name, b := range whole {
		all, err := evidence.Read(b)
		if err != nil || len(all) != 1 {
			t.Errorf("%s: %d reports, %v", name, len(all), err)
			continue
		}
		all[0].NodeID = ""
		r := evidence.Check(&all[0], evidence.Options{Time: then})
		if got := failed(r); got != "" || len(r.Steps) < 9 {
			t.Errorf("%s: got %s %+v, want at least 9 steps, none of them failed", name, got, r)
		}
	}
	cvm := o{"report": o{"snpCvm": o{"evidence": o{"tpmQuote": "AAAA", "hclReport": file(t, "azurecvm/testdata/cleanroom-cvm.hcl")}, "platformCertificates": string(file(t, "testdata/snp/cleanroom-cvm.pem"))}}}
	if r := check(t, object(cvm), options(t)); failed(r) != "" || r.Note == "" {
		t.Errorf("a confidential virtual machine: %+v", r)
	}

	for name, b := range map[string][]byte{
		"nothing": nil, "short": report[:1183], "short in hex": []byte(hex.EncodeToString(report[:1183])), "certificates": certs, "words": []byte("hello, world"),
		"JSON without evidence": []byte(`{"quotes":[]}`), "JSON with a short report": object(o{"raw": report[:1000]}), "half of JSON": object(node)[:500],
		"damaged endorsements": object(o{"raw": report, "endorsements": "AAAA"}), "no text": {0x80, 0, 1},
		"deep": []byte(strings.Repeat(`{"a":`, 20000)),
	} {
		if all, err := evidence.Read(b); err == nil || hint.Of(err) == "" {
			t.Errorf("%s: %d reports, %v, hint %q", name, len(all), err, hint.Of(err))
		}
	}
}

// TestEndorsementsAreReadAsServersReturnThem has the certificates of a chip as AMD's and Azure's
// servers return them.
func TestEndorsementsAreReadAsServersReturnThem(t *testing.T) {
	report, certs := file(t, "testdata/snp/tav-milan.report"), file(t, "testdata/snp/tav-milan.pem")
	end := []byte("-----END CERTIFICATE-----\n")
	at := bytes.Index(certs, end) + len(end)
	thim, err := json.Marshal(map[string]string{"vcekCert": string(certs[:at]), "certificateChain": string(certs[at:]), "tcbm": "DB18000000000004"})
	if err != nil {
		t.Fatal(err)
	}
	for name, files := range map[string][][]byte{
		"two files, in any order": {certs[at:], certs[:at]},
		"Azure's server":          {thim},
		"Azure's container":       {[]byte(base64.StdEncoding.EncodeToString(thim))},
	} {
		o := evidence.Options{Time: then}
		for _, b := range files {
			if err := o.Endorsements.Add(b); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if got := failed(check(t, report, o)); got != "" {
			t.Errorf("%s: got %s, want no failed step", name, got)
		}
	}
	r := check(t, report, evidence.Options{Time: then})
	if !strings.Contains(r.Hint, "/vcek/v1/Milan/4ffb5cb4") || !strings.Contains(r.Hint, "?blSPL=4&teeSPL=0&snpSPL=24&ucodeSPL=219") {
		t.Errorf("without certificates: %s", r.Hint)
	}
	for name, b := range map[string][]byte{
		"nothing": nil, "words": []byte("hello"), "JSON": []byte("{}"), "a key": []byte("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"),
		"a report": report, "DER of something": {0x30, 0x82, 0, 1, 0}, "many": bytes.Repeat(certs, 20),
	} {
		var e evidence.Endorsements
		if err := e.Add(b); err == nil {
			t.Errorf("%s is accepted as endorsements", name)
		}
	}
}

// TestNodeWithoutEvidence: a node without evidence is not passed over in a list.
func TestNodeWithoutEvidence(t *testing.T) {
	good := `{"node_id":"aa","format":"AMD_SEV_SNP_v1","raw":"` + base64.StdEncoding.EncodeToString(file(t, "testdata/snp/cleanroom-aci-1.report")) + `"}`
	for _, raw := range []string{`null`, `""`, `"!"`} {
		if all, err := evidence.Read([]byte(`{"attestations":[` + good + `,{"node_id":"bb","format":"AMD_SEV_SNP_v1","raw":` + raw + `}]}`)); err == nil || err.Error() != `node "bb" has no evidence` {
			t.Errorf("%s: %d nodes, %v", raw, len(all), err)
		}
	}
}

const policy = `{
  "format": "synod attestation policy 1",
  "snp": {
    "host_data": [{"value": "73973B78 d70cc68353426de188db5dfc57e5b766e399935fb73a61127ea26d20", "comment": "as a person writes it"}],
    "measurements": [],
    "uvm_endorsements": [{"did": "did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1.2", "feed": "ContainerPlat-AMD-UVM", "svn": "100"}],
    "minimum_tcb": [{"cpuid": "00A00F11", "boot_loader": 4, "microcode": 219, "snp": 24, "tee": 0}]
  }
}`

// TestEachPolicyMismatchFailsItsOwnStep has a mismatch of each kind. Each is refused by its own
// step, with advice.
func TestEachPolicyMismatchFailsItsOwnStep(t *testing.T) {
	for _, tc := range []struct{ old, new, want string }{
		{"", "", ""},
		{"73973B78", "73973B79", "host data: "},
		{"ContainerPlat", "Other", "UVM endorsements: "},
		{`"svn": "100"`, `"svn": "104"`, "UVM endorsements: "},
		{`"snp": 24`, `"snp": 25`, "TCB version: reported TCB db18000000000004 is too old: snp is 24"},
		{"00A00F11", "00A00F12", "TCB version: the policy has no minimum"},
	} {
		text := strings.Replace(policy, tc.old, tc.new, 1)
		p, err := evidence.ParsePolicy([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		o := options(t, "testdata/snp/cleanroom-aci-1.pem", "testdata/uvm/ccf-uvm_0.2.9.cose")
		o.Policy = p
		r := check(t, file(t, "testdata/snp/cleanroom-aci-1.report"), o)
		if got := failed(r); !strings.HasPrefix(got, tc.want) || tc.want == "" && got != "" || r.Accepted != (tc.want == "") || !r.Accepted && r.Hint == "" {
			t.Errorf("%s → %s: %q, want %q: %s", tc.old, tc.new, got, tc.want, r.Hint)
		}
		if tc.want == "" && !strings.HasPrefix(r.Verdict, "verified: ") {
			t.Errorf("the verdict is %s", r.Verdict)
		}
		again, err := p.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := evidence.ParsePolicy(again); err != nil {
			t.Errorf("the written policy: %v", err)
		}
	}
	for name, tc := range map[string]struct{ text, want string }{
		"nothing":           {"", "the text is empty"},
		"another file":      {`{"snp": {}}`, "not a policy file"},
		"a later version":   {strings.Replace(policy, "policy 1", "policy 2", 1), "not a policy file"},
		"a misspelled name": {strings.Replace(policy, "host_data", "hostdata_", 1), `unknown field "hostdata_"`},
		"a short digest":    {strings.Replace(policy, "73973B78", "73973B7", 1), "snp.host_data[0]: the value is"},
		"a number":          {strings.Replace(policy, `"100"`, `"x"`, 1), "snp.uvm_endorsements[0]"},
		"a CPU":             {strings.Replace(policy, "00A00F11", "Milan", 1), "snp.minimum_tcb[0]: cpuid is"},
		"a bare digest":     {`{"format": "synod attestation policy 1", "snp": {"measurements": ["ab"]}}`, `"snp.measurements[0]" is "ab", want an object`},
		"a list":            {"[]", "it begins a JSON array"},
	} {
		if _, err := evidence.ParsePolicy([]byte(tc.text)); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
	// The response of /gov/service/join-policy is a policy, too.
	p, err := evidence.ParsePolicy([]byte("\ufeff" + `{"sgx":{"measurements":[]},"snp":{"hostData":{"aa":""},"measurements":["bb"],"tcbVersions":{},"uvmEndorsements":{}},"virtual":{"hostData":[],"measurements":[]}}`))
	if err != nil || p.Virtual != nil || p.SNP.HostData[0].Value != "aa" || p.SNP.Measurements[0].Value != "bb" {
		t.Errorf("got %+v, %v, want only SNP, with the host data aa and the measurement bb", p, err)
	}
}

// TestVirtualEvidenceIsAcceptedOnlyOnRequest: virtual evidence is never verified, and accepted only
// on purpose.
func TestVirtualEvidenceIsAcceptedOnlyOnRequest(t *testing.T) {
	b := file(t, "testdata/ccf_virtual_quote.json")
	var stated struct {
		HostData string `json:"host_data"`
	}
	if err := json.Unmarshal(b, &stated); err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(map[string]any{"raw": b, "format": "Insecure_Virtual"})
	if err != nil {
		t.Fatal(err)
	}
	named := &evidence.Policy{Virtual: &evidence.Code{HostData: []evidence.Value{{Value: stated.HostData}}, Measurements: []evidence.Value{{Value: attest.VirtualMeasurement}}}}
	for name, tc := range map[string]struct {
		o        evidence.Options
		accepted bool
		verdict  string
	}{
		"as it is":            {evidence.Options{}, false, "not verified: virtual evidence proves nothing"},
		"allowed":             {evidence.Options{AllowVirtual: true}, true, "not verified: virtual evidence proves nothing"},
		"named by the policy": {evidence.Options{Policy: named}, true, "not verified: virtual evidence proves nothing"},
		"hardware is wanted":  {evidence.Options{Policy: &evidence.Policy{SNP: &evidence.SNP{}}, AllowVirtual: true}, false, "refused: host data: "},
	} {
		r := check(t, b, tc.o)
		if r.Accepted != tc.accepted || r.Hardware || !strings.HasPrefix(r.Verdict, tc.verdict) {
			t.Errorf("%s: got %+v, want accepted: %t, no hardware and the verdict %q", name, r, tc.accepted, tc.verdict)
		}
		for _, s := range r.Steps {
			if s.Result == evidence.OK {
				t.Errorf("%s: step %s is ok", name, s.Name)
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(file(f, "testdata/snp/tav-milan.report"))
	f.Add([]byte(`{"quotes":[{"raw":"AAAA","endorsements":"AAAA","node_id":"00"}]}`))
	f.Add([]byte(policy))
	f.Fuzz(func(t *testing.T, b []byte) {
		all, err := evidence.Read(b)
		if err != nil {
			return
		}
		for i := range all {
			if r := evidence.Check(&all[i], evidence.Options{Time: then}); len(r.Steps) == 0 {
				t.Fatal("no step")
			}
		}
		var e evidence.Endorsements
		_ = e.Add(b)
		_, _ = evidence.ParsePolicy(b)
	})
}

// TestDifferentSourcesHaveDifferentDigests: sources that differ have different digests, also if
// they are not UTF-8. A member can deploy half of a surrogate pair.
func TestDifferentSourcesHaveDifferentDigests(t *testing.T) {
	seen := map[string]string{}
	for _, source := range []string{"x", "\xed\xa0\x80", "\xed\xa0\x81", "\ufffd\ufffd\ufffd", "\xff"} {
		digest, err := (&evidence.Application{Modules: map[string]string{"a.js": source}}).Digest()
		if err != nil || seen[digest] != "" {
			t.Errorf("%q and %q: digest %s, %v", source, seen[digest], digest, err)
		}
		seen[digest] = source
	}
}
