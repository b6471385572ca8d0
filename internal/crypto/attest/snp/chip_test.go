package snp_test

import (
	"bytes"
	"encoding/pem"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
)

var now = time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC)

func root(t testing.TB) *simulated.Root {
	t.Helper()
	r, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func chip(t testing.TB, r *simulated.Root, m simulated.Model) *simulated.Chip {
	t.Helper()
	c, err := r.NewChip(m)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestUnsafeGuestsAreRefused: what no chip signs for Azure, signed by a simulated chip.
func TestUnsafeGuestsAreRefused(t *testing.T) {
	report, err := os.ReadFile("testdata/milan.report")
	if err != nil {
		t.Fatal(err)
	}
	ark := root(t)
	id := [64]byte(report[snp.ChipID.From:][:64])
	good := chip(t, ark, simulated.Model{ID: id, TCB: snp.TCB{4, 0, 0, 0, 0, 0, 0x18, 0xdb}})
	level := func(n uint32) *uint32 { return &n }
	for _, tc := range []struct {
		name     string
		verifier snp.Verifier
		at       int
		value    byte
		unsigned bool
		want     string
	}{
		{"as it was", snp.Verifier{}, 0, 3, false, ""},
		{"newer version", snp.Verifier{}, 0, 5, false, ""},
		{"signed by another", snp.Verifier{}, 0, 3, true, "SEV-SNP: Chip certificate (VCEK) did not sign this attestation"},
		{"algorithm", snp.Verifier{}, 0x34, 2, false, "SEV-SNP: Unsupported signature algorithm: 2 (supported: 1)"},
		{"signing key", snp.Verifier{}, 0x48, 1 << 2, false, "SEV-SNP: Attestation report must be signed by VCEK: 1"},
		{"provider's key without its certificate", snp.Verifier{VLEK: true}, 0x48, 1 << 2, false, "Expected OID 1.3.6.1.4.1.3704.1.5 in VCEK certificate"},
		{"no signing key", snp.Verifier{VLEK: true}, 0x48, 7 << 2, false, "SEV-SNP: Attestation report must be signed by VCEK: 7"},
		{"masked key", snp.Verifier{}, 0x48, 1 << 1, false, "SEV-SNP: Mask chip key must not be set"},
		{"author key", snp.Verifier{}, 0x48, 1, false, ""},
		{"host", snp.Verifier{VMPLMax: level(9)}, 0x30, 4, false, "SEV-SNP: This report seems to be host generated (VMPL 4 > 3)"},
		{"least privileged", snp.Verifier{}, 0x30, 3, false, ""},
		{"less privileged than allowed", snp.Verifier{VMPLMax: level(0)}, 0x30, 1, false, "SEV-SNP: the report was requested at VMPL 1, the least privileged level accepted is 0"},
		{"debugging", snp.Verifier{}, 0x0a, 1 << 3, false, "SEV-SNP: SNP attestation report guest policy debugging must not be enabled"},
		{"migration", snp.Verifier{}, 0x0a, 1 << 2, false, "SEV-SNP: SNP attestation report guest policy migration must not be enabled"},
		{"boot loader", snp.Verifier{}, 0x180, 3, false, "SEV-SNP: Reported TCB db18000000000003 does not meet or exceed the endorsed TCB of the Milan certificate"},
		{"newer boot loader than the key's", snp.Verifier{}, 0x180, 5, false, "SEV-SNP: Reported TCB db18000000000005 is newer than the endorsed TCB of the Milan certificate: boot_loader is 4, not 5"},
		{"firmware", snp.Verifier{}, 0x186, 0x17, false, "SEV-SNP: Reported TCB db17000000000004 does not meet or exceed the endorsed TCB of the Milan certificate"},
		{"microcode", snp.Verifier{}, 0x187, 0xda, false, "SEV-SNP: Reported TCB da18000000000004 does not meet or exceed the endorsed TCB of the Milan certificate"},
		{"another chip", snp.Verifier{}, 0x1df, 0xff, false, "SEV-SNP: Chip ID in attestation does not match endorsed chip ID: "},
	} {
		b := bytes.Clone(report)
		b[tc.at] = tc.value
		if !tc.unsigned {
			if err := good.Sign(b); err != nil {
				t.Fatal(err)
			}
		}
		tc.verifier.Roots = ark
		_, err := tc.verifier.Verify(b, good.Endorsements(), nil, now)
		if (err == nil) != (tc.want == "") || err != nil && !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", tc.name, err, tc.want)
		}
		if _, err := snp.Verify(b, good.Endorsements(), nil, now); err == nil {
			t.Errorf("%s: accepted without trusting the simulated root", tc.name)
		}
	}
}

func TestProviderKeyIsRefusedUnlessAllowed(t *testing.T) {
	ark := root(t)
	c := chip(t, ark, simulated.Model{Provider: "cloud.example"})
	report, err := c.Report(simulated.Guest{}, [64]byte{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (snp.Verifier{Roots: ark}).Verify(report, c.Endorsements(), nil, now); err == nil || !strings.Contains(err.Error(), "must be signed by VCEK: 1") {
		t.Errorf("by default: %v", err)
	}
	if _, err := (snp.Verifier{Roots: ark, VLEK: true}).Verify(report, c.Endorsements(), nil, now); err != nil {
		t.Errorf("allowed: %v", err)
	}
	// A provider's certificate does not stand for a chip's.
	report[0x48] = 0
	if err := c.Sign(report); err != nil {
		t.Fatal(err)
	}
	if _, err := (snp.Verifier{Roots: ark, VLEK: true}).Verify(report, c.Endorsements(), nil, now); err == nil || !strings.Contains(err.Error(), "Expected OID 1.3.6.1.4.1.3704.1.4") {
		t.Errorf("as a chip's own: %v", err)
	}
}

func TestTurinReportMustMatchItsCertificate(t *testing.T) {
	ark := root(t)
	id := [64]byte{1, 2, 3, 4, 5, 6, 7, 8}
	c := chip(t, ark, simulated.Model{CPUFamily: 0x1a, CPUModel: 0x11, TCB: snp.TCB{1, 2, 3, 4, 0, 0, 0, 5}, ID: id})
	for name, tc := range map[string]struct {
		at    int
		value byte
		want  string
	}{
		"as it was":           {0, 5, ""},
		"old fmc":             {0x180, 0, "SEV-SNP: Reported TCB 0500000004030200 does not meet or exceed the endorsed TCB of the Turin certificate"},
		"old boot loader":     {0x181, 1, "SEV-SNP: Reported TCB 0500000004030101 does not meet or exceed the endorsed TCB of the Turin certificate"},
		"old snp":             {0x183, 3, "SEV-SNP: Reported TCB 0500000003030201 does not meet or exceed the endorsed TCB of the Turin certificate"},
		"fmc after the key's": {0x180, 2, "SEV-SNP: Reported TCB 0500000004030202 is newer than the endorsed TCB of the Turin certificate: fmc is 1, not 2"},
		"another chip":        {0x1a7, 9, "SEV-SNP: Chip ID in attestation does not match endorsed chip ID: 0102030405060708 != "},
		"a longer identifier": {0x1a8, 9, "SEV-SNP: Chip ID in attestation does not match endorsed chip ID: 0102030405060708 != "},
	} {
		report, err := c.Report(simulated.Guest{}, [64]byte{})
		if err != nil {
			t.Fatal(err)
		}
		report[tc.at] = tc.value
		if err := c.Sign(report); err != nil {
			t.Fatal(err)
		}
		r, err := (snp.Verifier{Roots: ark}).Verify(report, c.Endorsements(), nil, now)
		if (err == nil) != (tc.want == "") || err != nil && !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
		if err == nil && (r.CPUID() != "00b10f10" || !bytes.Equal(r.VCEKChipID(), id[:8])) {
			t.Errorf("%s: CPUID %s, chip %x", name, r.CPUID(), r.VCEKChipID())
		}
	}
}

func TestRevokedChainsAndInvalidListsAreRefused(t *testing.T) {
	ark, other := root(t), root(t)
	c := chip(t, ark, simulated.Model{})
	report, err := c.Report(simulated.Guest{}, [64]byte{})
	if err != nil {
		t.Fatal(err)
	}
	current := time.Now()
	list := func(r *simulated.Root, next time.Time, revoked bool) []byte {
		t.Helper()
		b, err := r.RevocationList(next, revoked)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	day := 24 * time.Hour
	clean := list(ark, current.Add(day), false)
	for _, tc := range []struct {
		name  string
		lists [][]byte
		want  string
	}{
		{"none", nil, ""},
		{"clean", [][]byte{clean}, ""},
		{"clean, in PEM", [][]byte{pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: clean})}, ""},
		{"revoked", [][]byte{clean, list(ark, current.Add(day), true)}, "the certificate SEV-Simulated (serial number 2) was revoked on "},
		{"old", [][]byte{list(ark, current.Add(-day), false)}, "revocation list 1 is valid from "},
		{"signed by another root of this name", [][]byte{list(other, current.Add(day), false)}, "revocation list 1 was not signed by ARK-Simulated: "},
		{"no list", [][]byte{[]byte("x")}, "revocation list 1: x509: "},
		{"changed", [][]byte{append(bytes.Clone(clean[:len(clean)-1]), clean[len(clean)-1]^1)}, "revocation list 1 was not signed by ARK-Simulated: "},
	} {
		_, err := (snp.Verifier{Roots: ark, RevocationLists: tc.lists}).Verify(report, c.Endorsements(), nil, current)
		if (err == nil) != (tc.want == "") || err != nil && !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", tc.name, err, tc.want)
		}
	}
	// A list of simulated chips says nothing of a real one.
	real, err := os.ReadFile("testdata/milan.report")
	if err != nil {
		t.Fatal(err)
	}
	certs, err := os.ReadFile("testdata/milan.pem")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (snp.Verifier{RevocationLists: [][]byte{clean}}).Verify(real, certs, nil, now); err == nil || err.Error() != "none of the revocation lists is of ARK-Milan" {
		t.Errorf("another maker's list: %v", err)
	}
}

// TestProductOfCPUIDMatchesItsReports: the CPUID of a row belongs to the product of the reports
// that it is for.
func TestProductOfCPUIDMatchesItsReports(t *testing.T) {
	for _, r := range []snp.Report{
		{CPUFamily: 0x19, CPUModel: 0x01, CPUStepping: 1},
		{CPUFamily: 0x19, CPUModel: 0x11, CPUStepping: 1},
		{CPUFamily: 0x19, CPUModel: 0xa0, CPUStepping: 2},
		{CPUFamily: 0x1a, CPUModel: 0x02, CPUStepping: 1},
		{CPUFamily: 0x1a, CPUModel: 0x11},
	} {
		want, err := r.Product()
		if got, err2 := snp.ProductOf(r.CPUID()); err != nil || err2 != nil || got != want {
			t.Errorf("%s: %s, want %s (%v, %v)", r.CPUID(), got, want, err, err2)
		}
	}
	for _, bad := range []string{"", "00000000", "xyz", "00a00f1100a00f11"} {
		if got, err := snp.ProductOf(bad); err == nil {
			t.Errorf("%q: got %s, want an error", bad, got)
		}
	}
}
