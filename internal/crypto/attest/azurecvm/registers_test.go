package azurecvm_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha512"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/testkit"
)

var (
	tpmKey = sync.OnceValue(func() *rsa.PrivateKey { return testkit.Must(rsa.GenerateKey(rand.Reader, 2048)) })
	boot   = simulated.Boot{PCR4: [32]byte{4}, PCR9: [32]byte{9}, PCR11: [32]byte{11}, Document: [32]byte{14}}
)

// evidence returns evidence of version 2. The changes are made before and after the TPM signs.
func (m machine) evidence(before func(*simulated.TPM), after func(*azurecvm.Evidence)) attest.Quote {
	device := &simulated.TPM{PCRs: boot.PCRs(), Report: testkit.Must(m.chip.HCLReport(m.guest, &tpmKey().PublicKey)), Key: tpmKey()}
	if before != nil {
		before(device)
	}
	text, _, err := azurecvm.Collect(device, boot.Document, m.data)
	var e azurecvm.Evidence
	if err := json.Unmarshal(testkit.Must(text, err), &e); err != nil {
		panic(err)
	}
	if after != nil {
		after(&e)
	}
	return attest.Quote{Format: attest.FormatAzureCVMv2, Evidence: testkit.Must(json.Marshal(e)), Endorsements: m.chip.Endorsements()}
}

func (m machine) verifier() attest.Verifier {
	return attest.Verifier{Now: now, Nonce: [32]byte(m.data[32:]), SNP: snp.Verifier{Roots: m.root}}
}

func TestVersion2ProvesImageAndDocument(t *testing.T) {
	m := newMachine(t)
	v, key := m.verifier(), attest.ReportData(m.data[:])
	got, err := v.Verify(m.evidence(nil, nil), key)
	want := sha512.Sum384(slices.Concat(m.guest.Measurement[:], boot.PCR4[:], boot.PCR9[:], boot.PCR11[:]))
	if err != nil || got.Platform != attest.PlatformAzureCVM || !bytes.Equal(got.Measurement, want[:]) || got.HostData != boot.Document || got.Azure.TPMPersisted {
		t.Fatalf("got %+v, %v, want measurement %x and the document's digest", got, err, want)
	}
	v.Policy = &attest.Policy{
		AzureCVM: attest.CodePolicy{HostData: []string{hex.EncodeToString(boot.Document[:])}, Measurements: []string{hex.EncodeToString(want[:])}},
		SNP:      attest.SNPPolicy{TCBVersions: map[string]snp.MinimumTCB{got.SNP.CPUID(): testkit.Must(got.SNP.TCBRow(got.SNP.LowestTCB()))}},
	}
	pcr := func(i int) func(*simulated.TPM) { return func(d *simulated.TPM) { d.PCRs[i][31] ^= 1 } }
	firmware := func(g simulated.Guest) func(*simulated.TPM) {
		return func(d *simulated.TPM) { d.Report = testkit.Must(m.chip.HCLReport(g, &d.Key.PublicKey)) }
	}
	for name, tc := range map[string]struct {
		before func(*simulated.TPM)
		after  func(*azurecvm.Evidence)
		kind   error
		text   string
	}{
		"good":             {},
		"secure boot":      {before: pcr(7)},
		"a driver":         {before: pcr(2), kind: azurecvm.ErrOutsideInput, text: "PCR 2 "},
		"a command line":   {before: pcr(12), kind: azurecvm.ErrOutsideInput, text: "PCR 12 "},
		"an extension":     {before: pcr(13), kind: azurecvm.ErrOutsideInput, text: "PCR 13 "},
		"unbound document": {before: func(d *simulated.TPM) { d.PCRs[14] = [32]byte{} }, kind: azurecvm.ErrDocument},
		"other document":   {after: func(e *azurecvm.Evidence) { e.Document[0]++ }, kind: azurecvm.ErrDocument},
		"other loader":     {before: pcr(4), kind: attest.ErrMeasurement},
		"other initrd":     {before: pcr(9), kind: attest.ErrMeasurement},
		"other image":      {before: pcr(11), kind: attest.ErrMeasurement},
		"other firmware":   {before: firmware(simulated.Guest{}), kind: attest.ErrMeasurement},
		"debugging":        {before: firmware(simulated.Guest{Policy: 0xb001f}), kind: attest.ErrInvalid, text: "debugging"},
		"a false value":    {before: pcr(11), after: func(e *azurecvm.Evidence) { e.Registers[11] = boot.PCR11[:] }, kind: attest.ErrInvalid, text: "not those that the TPM has signed"},
		"a missing value":  {after: func(e *azurecvm.Evidence) { delete(e.Registers, 12) }, kind: attest.ErrInvalid, text: "exactly the pcrs"},
		"one more value":   {after: func(e *azurecvm.Evidence) { e.Registers[7] = make([]byte, 32) }, kind: attest.ErrInvalid, text: "exactly the pcrs"},
		"no document":      {after: func(e *azurecvm.Evidence) { e.Document = nil }, kind: attest.ErrInvalid, text: "launchDocumentSha256"},
		"a moved boundary": {after: func(e *azurecvm.Evidence) {
			e.Registers[4], e.Registers[9] = append(e.Registers[4], e.Registers[9][0]), e.Registers[9][1:]
		}, kind: attest.ErrInvalid, text: "32 bytes each"},
		"the host's TPM": {before: func(d *simulated.TPM) { d.Report = m.hcl(t, claims(t)) }, kind: attest.ErrInvalid, text: "did not sign the quote"},
	} {
		if _, err := v.Verify(m.evidence(tc.before, tc.after), key); !errors.Is(err, tc.kind) || err != nil && !strings.Contains(err.Error(), tc.text) {
			t.Errorf("%s: %v, want %v with %q", name, err, tc.kind, tc.text)
		}
	}
	v.Policy.SNP.Chips = []string{strings.Repeat("1", 128)}
	if _, err := v.Verify(m.evidence(nil, nil), key); !errors.Is(err, attest.ErrChip) {
		t.Errorf("on another chip: %v", err)
	}
	v.Policy.SNP.TCBVersions = nil
	if _, err := v.Verify(m.evidence(nil, nil), key); !errors.Is(err, attest.ErrTCB) {
		t.Errorf("without a minimum TCB: %v", err)
	}
	v.SNP.RevocationLists = [][]byte{testkit.Must(m.root.RevocationList(now(), true))}
	if _, err := v.Verify(m.evidence(nil, nil), key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "was revoked") {
		t.Errorf("with a revoked certificate: %v", err)
	}
}

func TestVersionsDoNotPassForEachOther(t *testing.T) {
	m := newMachine(t)
	v, key := m.verifier(), attest.ReportData(m.data[:])
	q := m.evidence(nil, nil)
	q.Format = attest.FormatAzureCVM
	if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrUnsupported) {
		t.Errorf("version 1 by default: %v", err)
	}
	v.AzureV1 = true
	if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrInvalid) {
		t.Errorf("version 2 as version 1: %v", err)
	}
	q = m.evidence(nil, func(e *azurecvm.Evidence) {
		e.HCLReport, e.TPMQuote, e.TPMSignature = m.hcl(t, claims(t)), file(t, "quote.msg"), file(t, "quote.sig")
	})
	if _, err := v.Verify(q, key); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "exactly the registers [2 4 9 11 12 13 14]") {
		t.Errorf("a quote of version 1 in version 2: %v", err)
	}
}

// TestNoDriversIsWhatAzureHas has PCR 2 of the machine in the tests of kinvolk/azure-cvm-tooling.
func TestNoDriversIsWhatAzureHas(t *testing.T) {
	if got := hex.EncodeToString(azurecvm.NoDrivers[:]); got != "3d458cfe55cc03ea1f443f1562beec8df51c75e14a9fcf9a7234a13f198e7969" {
		t.Errorf("PCR 2 without drivers is %s", got)
	}
}

func FuzzEvidenceV2(f *testing.F) {
	m := newMachine(f)
	good := m.evidence(nil, nil)
	f.Add(good.Evidence)
	v := azurecvm.Verifier{SNP: snp.Verifier{Roots: m.root}}
	want, _ := v.Explain(good.Evidence, good.Endorsements, nil, now())
	f.Fuzz(func(t *testing.T, b []byte) {
		got, _ := v.Explain(b, good.Endorsements, nil, now())
		if got != nil && (got.ReportData != m.data || got.HostData != boot.Document || *got.Claims != *want.Claims) {
			t.Errorf("other claims were accepted: %+v", got)
		}
	})
}
