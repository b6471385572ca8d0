package snp

import (
	"bytes"
	"encoding/hex"
	"encoding/pem"
	"os"
	"strings"
	"testing"
	"time"
)

// then is when the sample certificates were valid.
var then = time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC)

func sample(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestSampleReportsVerifyOnlyUnchanged(t *testing.T) {
	for name, want := range map[string]struct {
		tcb, reportData, measurement string
		firmware                     [3]uint8 // major, minor, build
	}{
		"milan": {
			"db18000000000004", "7a6a68c0a2b85b8aae00ca04f644831680222f44167e5558a9e072b70c60e958" + strings.Repeat("0", 64),
			"5feee30d6d7e1a29f403d70a4198237ddfb13051a2d6976439487c609388ed7f98189887920ab2fa0096903a0c23fca1",
			[3]uint8{1, 55, 29},
		},
		"genoa": {"541700000000000a", "", "", [3]uint8{1, 55, 40}},
	} {
		report, endorsements := sample(t, name+".report"), sample(t, name+".pem")
		r, err := Verify(report, endorsements, nil, then)
		if err != nil {
			t.Error(name, err)
			continue
		}
		if r.Reported.String() != want.tcb {
			t.Errorf("%s: TCB %s, want %s", name, r.Reported, want.tcb)
		}
		current := [3]uint8{r.CurrentMajor, r.CurrentMinor, r.CurrentBuild}
		committed := [3]uint8{r.CommittedMajor, r.CommittedMinor, r.CommittedBuild}
		if current != want.firmware || committed != want.firmware {
			t.Errorf("%s: firmware %v, %v committed, want %v", name, current, committed, want.firmware)
		}
		for s, want := range map[Span]string{ReportData: want.reportData, Measurement: want.measurement} {
			if got := hex.EncodeToString(r.Bytes(s)); want != "" && got != want {
				t.Errorf("%s: %s, want %s", name, got, want)
			}
		}
		if _, err := Verify(report, endorsements, &want.tcb, then); err != nil {
			t.Error(name, err)
		}
		for bit := 0; bit < 8*signedSize; bit += 61 {
			bad := bytes.Clone(report)
			bad[bit/8] ^= 1 << (bit % 8)
			if _, err := Verify(bad, endorsements, nil, then); err == nil {
				t.Errorf("%s: bit %d flipped and not noticed", name, bit)
			}
		}
	}
}

func TestAlteredSamplesAreRefusedWithTheirReason(t *testing.T) {
	report, certs := sample(t, "milan.report"), string(sample(t, "milan.pem"))
	of := strings.SplitAfter(certs, "-----END CERTIFICATE-----\n")
	genoa := string(sample(t, "genoa.pem"))
	old := bytes.Clone(report)
	old[0] = 2
	unknown, turinReport := bytes.Clone(report), bytes.Clone(report)
	unknown[0x188] = 0x18
	turinReport[0x188] = 0x1a
	tcb := func(s string) *string { return &s }
	for _, tc := range []struct {
		name   string
		report []byte
		certs  string
		tcb    *string
		now    time.Time
		want   string
	}{
		{"short", report[1:], certs, nil, then, "Input SEV-SNP attestation report is not of expected size 1184: 1183"},
		{"empty", nil, certs, nil, then, "Input SEV-SNP attestation report is not of expected size 1184: 0"},
		{"version", old, certs, nil, then, "SEV-SNP: Attestation version is 2 not >= expected minimum 3"},
		{"processor", unknown, certs, nil, then, "SEV-SNP: Unsupported CPUID family 24 model 1"},
		{"Turin", turinReport, certs, nil, then, "SEV-SNP: The root of trust public key for this attestation was not the expected one for v3 26 1"},
		{"two", report, of[0] + of[1], nil, then, "Expected 3 endorsement certificates but got 2"},
		{"four", report, certs + of[0], nil, then, "Expected 3 endorsement certificates but got 4"},
		{"empty fourth", report, certs + "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----", nil, then, "Expected 3 endorsement certificates but got 4"},
		{"no PEM", report, strings.ReplaceAll(certs, "BEGIN", "BEGUN"), nil, then, "endorsement certificate 1 is not PEM"},
		{"too large", report, certs + strings.Repeat(" ", endorsementsMax), nil, then, "the endorsements have 72026 bytes, more than 65536"},
		{"a key that takes seconds", report, of[0] + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: largeCertificate(t)})) + of[2], nil, then, "endorsement certificate 2: its key has 300001 bits, more than 8192"},
		{"another root", report, genoa, nil, then, "SEV-SNP: The root of trust public key for this attestation was not the expected one for v3 25 1"},
		{"order", report, of[1] + of[0] + of[2], nil, then, "SEV-SNP: Chip certificate (VCEK) has no key on P-384"},
		{"without ASK", report, of[0] + of[2] + of[2], nil, then, "SEV-SNP: The chain of signatures from the root of trust to this attestation is broken"},
		{"another chip", report, strings.SplitAfter(genoa, "-----END CERTIFICATE-----\n")[0] + of[1] + of[2], nil, then, "SEV-SNP: The chain of signatures from the root of trust to this attestation is broken"},
		{"expired", report, certs, nil, then.AddDate(20, 0, 0), "SEV-SNP: The chain of signatures from the root of trust to this attestation is broken"},
		{"TCB", report, certs, tcb("0000000000000000"), then, "SEV-SNP: endorsed TCB 0000000000000000 does not match reported TCB db18000000000004"},
		{"TCB size", report, certs, tcb("00"), then, "Invalid TCB version data size: 1"},
		{"TCB text", report, certs, tcb("x"), then, `Invalid TCB version "x": not hexadecimal`},
	} {
		if _, err := Verify(tc.report, []byte(tc.certs), tc.tcb, tc.now); err == nil || err.Error() != tc.want {
			t.Errorf("%s: %v, want %s", tc.name, err, tc.want)
		}
	}
}

func FuzzVerify(f *testing.F) {
	report, certs := sample(f, "milan.report"), sample(f, "milan.pem")
	f.Add(report, certs, "db18000000000004")
	f.Fuzz(func(t *testing.T, report, certs []byte, tcb string) {
		r, err := Verify(report, certs, &tcb, then)
		if (r == nil) != (err != nil) {
			t.Errorf("got %+v, %v, want either a report or an error", r, err)
		}
	})
}
