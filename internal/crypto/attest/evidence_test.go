package attest_test

import (
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func at(date string) func() time.Time {
	then, err := time.Parse(time.DateOnly, date)
	if err != nil {
		panic(err)
	}
	return func() time.Time { return then }
}

// recorded returns evidence from testdata, and the report data that it has.
func recorded(t testing.TB, name string) (attest.Quote, attest.ReportData, [32]byte) {
	t.Helper()
	q := attest.Quote{Format: attest.FormatSNP, Evidence: file(t, "snp/"+name+".report"), Endorsements: file(t, "snp/"+name+".pem")}
	data := q.Evidence[snp.ReportData.From:][:64]
	return q, attest.ReportData(data[:32]), [32]byte(data[32:])
}

// TestRecordedEvidenceGetsTheRightVerdict has reports of real chips, each with the right verdict.
func TestRecordedEvidenceGetsTheRightVerdict(t *testing.T) {
	const old = "SEV-SNP: Attestation version is 2 not >= expected minimum 3"
	cases := map[string]struct {
		cpuid string
		want  string // the error's text, "" if accepted
	}{
		"tav-milan":       {"00a00f11", ""},
		"tav-genoa":       {"00a10f11", ""},
		"tav-turin":       {"00b00f21", ""},
		"cleanroom-aci-1": {"00a00f11", ""},
		"cleanroom-cvm":   {"00a00f11", ""},
		"google-milan-v2": {"", old},
		"kms":             {"", old},
		"sidecar":         {"", old},
		"trustee-vcek":    {"", old},
		"trustee-vlek":    {"", "SEV-SNP: Attestation report must be signed by VCEK: 1"},
	}
	files, err := filepath.Glob("testdata/snp/*.report")
	if err != nil || len(files) != len(cases) {
		t.Errorf("%d files for %d cases, %v", len(files), len(cases), err)
	}
	for name, tc := range cases {
		q, data, nonce := recorded(t, name)
		v := attest.Verifier{Now: at("2026-12-18"), Nonce: nonce}
		if name == "trustee-vlek" {
			v.Now = at("2025-06-01") // such certificates are valid for a year
		}
		claims, err := v.Verify(q, data)
		if tc.want != "" {
			if !errors.Is(err, attest.ErrInvalid) || !strings.HasSuffix(err.Error(), ": "+tc.want) {
				t.Errorf("%s: %v, want %s", name, err, tc.want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := claims.SNP.CPUID(); got != tc.cpuid || claims.Platform != attest.PlatformSNP {
			t.Errorf("%s: %s, CPUID %s, want %s", name, claims.Platform, got, tc.cpuid)
		}
		data[0] ^= 1
		if _, err := v.Verify(q, data); !errors.Is(err, attest.ErrReportData) {
			t.Errorf("%s, for another key: %v", name, err)
		}
	}

	// A provider's key, where the members allow it.
	q, data, nonce := recorded(t, "trustee-vlek")
	v := attest.Verifier{Now: at("2025-06-01"), Nonce: nonce, SNP: snp.Verifier{VLEK: true}}
	if _, err := v.Verify(q, data); err != nil {
		t.Errorf("a provider's key that is allowed: %v", err)
	}
	v.Now = at("2026-12-18")
	if _, err := v.Verify(q, data); !errors.Is(err, attest.ErrInvalid) {
		t.Errorf("a provider's key that has expired: %v", err)
	}
}

// TestRecordedUVMEndorsements has Microsoft's endorsements of real images, by the measurement
// that each is about.
func TestRecordedUVMEndorsements(t *testing.T) {
	const did = "did:x509:0:sha256:I__iuL25oXEVFdTP_aBLx_eT1RPHbCQ_ECBQfYZpt9s::eku:1.3.6.1.4.1.311.76.59.1."
	containers, kubernetes := snp.UVMRoot{DID: did + "2", Feed: "ContainerPlat-AMD-UVM"}, snp.UVMRoot{DID: did + "5", Feed: "ConfAKS-AMD-UVM"}
	for name, tc := range map[string]struct {
		measurement string // its first digits
		root        snp.UVMRoot
		svn         uint64
		trusted     bool // by CCF's built-in roots
	}{
		"ccf-uvm_0.2.9":   {"d0c9e2be", containers, 103, true},
		"ccf-int_svn":     {"d0c9e2be", containers, 102, true}, // the version is a number, not a text
		"ccf-ecdsa_test1": {"1b66347c", kubernetes, 1, true},
		"ccf-rsa_test1":   {"02c3b0d5", containers, 100, true},
		"sidecar-context": {"03fea028", containers, 100, true},
		"sidecar":         {"51068107", containers, 22, false},
	} {
		message := file(t, "uvm/"+name+".cose")
		digits := regexp.MustCompile(`"x-ms-sevsnpvm-launchmeasurement": *"([0-9a-f]{96})"`).FindSubmatch(message)
		if digits == nil || !strings.HasPrefix(string(digits[1]), tc.measurement) {
			t.Errorf("%s: measurement %s, want %s", name, digits, tc.measurement)
			continue
		}
		measurement, err := hex.DecodeString(string(digits[1]))
		if err != nil {
			t.Fatal(err)
		}
		want := snp.UVM{DID: tc.root.DID, Feed: tc.root.Feed, SVN: strconv.FormatUint(tc.svn, 10)}
		if _, err := snp.VerifyUVM(message, measurement); (err == nil) != tc.trusted {
			t.Errorf("%s, by the built-in roots: %v, want trusted: %t", name, err, tc.trusted)
		}
		tc.root.SVN = tc.svn
		if u, err := snp.VerifyUVMBy(message, measurement, []snp.UVMRoot{tc.root}); err != nil || u != want {
			t.Errorf("%s, by a table with its version: %v %v, want %v", name, u, err, want)
		}
		tc.root.SVN++
		if _, err := snp.VerifyUVMBy(message, measurement, []snp.UVMRoot{tc.root}); err == nil {
			t.Errorf("%s: accepted by a table that wants a newer one", name)
		}
	}
}
