package azurecvm_test

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tpm"
)

func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func now() time.Time { return time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC) }

// TestRecordedReportVerifiesUpToTheTPMKey has the report of a real machine, up to its TPM's key. No
// quote by this key was recorded.
func TestRecordedReportVerifiesUpToTheTPMKey(t *testing.T) {
	text, err := json.Marshal(azurecvm.Evidence{HCLReport: file(t, "cleanroom-cvm.hcl"), TPMQuote: file(t, "quote.msg"), TPMSignature: file(t, "quote.sig"), ReportData: make([]byte, 64)})
	if err != nil {
		t.Fatal(err)
	}
	v := attest.Verifier{Now: now, AzureV1: true}
	steps := v.Explain(attest.Quote{Format: attest.FormatAzureCVM, Evidence: text, Endorsements: file(t, "cleanroom-cvm.pem")}, attest.ReportData{})
	for i, s := range steps {
		if last := i == len(steps)-1; last != (s.Err != nil) || last && (s.Check != azurecvm.CheckQuote || !strings.HasSuffix(s.Err.Error(), "the virtual TPM's key did not sign the quote")) {
			t.Errorf("%s: got %v, want only the last step to fail, for the quote's signature", s.Check, s.Err)
		}
	}
	if len(steps) != 8 {
		t.Errorf("%d steps: %v", len(steps), steps)
	}
}

// machine is a simulated one whose TPM is that of testdata.
type machine struct {
	root  *simulated.Root
	chip  *simulated.Chip
	guest simulated.Guest
	data  [64]byte // what the quote binds
}

func newMachine(t testing.TB) machine {
	t.Helper()
	root, err := simulated.NewRoot()
	if err != nil {
		t.Fatal(err)
	}
	chip, err := root.NewChip(simulated.Model{})
	if err != nil {
		t.Fatal(err)
	}
	m := machine{root: root, chip: chip, guest: simulated.Guest{Measurement: [48]byte{5}}}
	copy(m.data[:], strings.Repeat("k", 32)+strings.Repeat("n", 32))
	return m
}

// claims are runtime claims with the TPM's key.
func claims(t testing.TB) string {
	t.Helper()
	block, _ := pem.Decode(file(t, "ak.pem"))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	n := base64.RawURLEncoding.EncodeToString(public.(*rsa.PublicKey).N.Bytes())
	return fmt.Sprintf(`{"keys":[{"kid":"HCLEkPub","kty":"RSA","e":"AQAB","n":"AQAB"},{"kid":"HCLAkPub","kty":"RSA","e":"AQAB","n":%q}]}`, n)
}

// hcl makes an HCL report that binds claims.
func (m machine) hcl(t testing.TB, claims string) []byte {
	t.Helper()
	sum := sha256.Sum256([]byte(claims))
	var data [64]byte
	copy(data[:], sum[:])
	report, err := m.chip.Report(m.guest, data)
	if err != nil {
		t.Fatal(err)
	}
	b := append([]byte("HCLA"), make([]byte, 28)...)
	b = append(b, report...)
	for _, n := range []int{20 + len(claims), 1, 2, 1, len(claims)} {
		b = binary.LittleEndian.AppendUint32(b, uint32(n)) //nolint:gosec // small
	}
	return append(b, claims...)
}

func TestSimulatedEvidenceVerifiesOnlyUnchanged(t *testing.T) {
	m := newMachine(t)
	other := m
	other.guest.VMPL = 2
	for _, tc := range []struct {
		name   string
		change func(*azurecvm.Evidence)
		want   string
	}{
		{"good", func(*azurecvm.Evidence) {}, ""},
		{"registers that can be reset", func(e *azurecvm.Evidence) { e.TPMQuote, e.TPMSignature = file(t, "other.msg"), file(t, "other.sig") }, "the quote must cover exactly the registers [4 7 8 9 11 12 13 14]"},
		{"other signature", func(e *azurecvm.Evidence) { e.TPMSignature = file(t, "other.sig") }, "the virtual TPM's key did not sign the quote"},
		{"no signature", func(e *azurecvm.Evidence) { e.TPMSignature = nil }, "tpmSignature is not a TPMT_SIGNATURE"},
		{"scheme", func(e *azurecvm.Evidence) { e.TPMSignature[1] = 0x18 }, "tpmSignature has the unknown scheme 0x18"},
		{"other data", func(e *azurecvm.Evidence) { e.ReportData[0] ^= 1 }, "the quote binds other data"},
		{"short data", func(e *azurecvm.Evidence) { e.ReportData = e.ReportData[:32] }, "reportData has 32 bytes, not 64"},
		{"other claims", func(e *azurecvm.Evidence) { e.HCLReport[len(e.HCLReport)-1] ^= 1 }, "the report does not bind the runtime claims"},
		{"claims without a key", func(e *azurecvm.Evidence) { e.HCLReport = m.hcl(t, `{}`) }, "the runtime claims have no RSA key HCLAkPub"},
		{"claims with a malformed key", func(e *azurecvm.Evidence) {
			e.HCLReport = m.hcl(t, `{"keys":[{"kid":"HCLAkPub","kty":"RSA","n":"="}]}`)
		}, "the runtime claims have a malformed key"},
		{"requested by the operating system", func(e *azurecvm.Evidence) { e.HCLReport = other.hcl(t, claims(t)) }, "the report was requested at VMPL 2"},
		{"TDX", func(e *azurecvm.Evidence) { e.HCLReport[32+snp.ReportSize+8] = 4 }, "hardware of type 4; only SEV-SNP (2) is supported"},
		{"cut", func(e *azurecvm.Evidence) { e.HCLReport = e.HCLReport[:len(e.HCLReport)-1] }, "bytes of claims, but ends after"},
		{"no report", func(e *azurecvm.Evidence) { e.HCLReport = nil }, "hclReport is not an HCL report"},
	} {
		e := azurecvm.Evidence{HCLReport: m.hcl(t, claims(t)), TPMQuote: file(t, "quote.msg"), TPMSignature: file(t, "quote.sig"), ReportData: bytes.Clone(m.data[:])}
		tc.change(&e)
		text, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		q := attest.Quote{Format: attest.FormatAzureCVM, Evidence: text, Endorsements: m.chip.Endorsements()}
		v := attest.Verifier{Now: now, Nonce: [32]byte(m.data[32:]), AzureV1: true, SNP: snp.Verifier{Roots: m.root}}
		got, err := v.Verify(q, attest.ReportData(m.data[:32]))
		if tc.want != "" {
			if !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s: %v, want %s", tc.name, err, tc.want)
			}
			continue
		}
		if err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		if registers := file(t, "quote.msg"); got.Platform != attest.PlatformAzureCVM || !bytes.HasSuffix(registers, got.HostData[:]) || got.Measurement[0] != 5 {
			t.Errorf("got %+v, want an Azure CVM with the guest's measurement and the quote's registers as host data", got)
		}
		row, err := got.SNP.TCBRow(got.SNP.LowestTCB())
		if err != nil {
			t.Fatal(err)
		}
		more := q
		more.Evidence = append(bytes.Clone(text), "{}"...)
		if _, err := v.Verify(more, attest.ReportData(m.data[:32])); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), "text after the JSON object") {
			t.Errorf("another object after the evidence: %v", err)
		}
		policy := attest.Policy{
			AzureCVM: attest.CodePolicy{HostData: []string{hex.EncodeToString(got.HostData[:])}, Measurements: []string{hex.EncodeToString(got.Measurement)}},
			SNP:      attest.SNPPolicy{TCBVersions: map[string]snp.MinimumTCB{got.SNP.CPUID(): row}},
		}
		v.Policy = &policy
		if _, err := v.Verify(q, attest.ReportData(m.data[:32])); err != nil {
			t.Errorf("by its own policy: %v", err)
		}
		policy.AzureCVM.HostData[0] = strings.Repeat("0", 64)
		if _, err := v.Verify(q, attest.ReportData(m.data[:32])); !errors.Is(err, attest.ErrHostData) {
			t.Errorf("other registers: %v", err)
		}
		if _, err := v.Verify(q, attest.ReportData{1}); !errors.Is(err, attest.ErrHostData) {
			t.Errorf("other registers and another key: %v", err)
		}
	}
}

// verifyQuote expects the registers of version 1.
func verifyQuote(key *rsa.PublicKey, quote, signature []byte) (tpm.Quote, error) {
	return tpm.VerifyQuote(key, quote, signature, []int{4, 7, 8, 9, 11, 12, 13, 14})
}

// TestEachFlippedBitOfATPMQuoteIsRefused changes single bits of what the TPM signed, and of its
// signature.
func TestEachFlippedBitOfATPMQuoteIsRefused(t *testing.T) {
	block, _ := pem.Decode(file(t, "ak.pem"))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	key := public.(*rsa.PublicKey)
	quote, signature := file(t, "quote.msg"), file(t, "quote.sig")
	if _, err := verifyQuote(key, quote, signature); err != nil {
		t.Fatal(err)
	}
	for _, part := range [][]byte{quote, signature} {
		for bit := range 8 * len(part) {
			part[bit/8] ^= 1 << (bit % 8)
			if _, err := verifyQuote(key, quote, signature); err == nil {
				t.Errorf("bit %d of %d bytes was changed and not noticed", bit, len(part))
			}
			part[bit/8] ^= 1 << (bit % 8)
		}
	}
}

// TestSignedStructuresOtherThanQuotesAreRefused has what a TPM may sign with this key, and is no
// quote.
func TestSignedStructuresOtherThanQuotesAreRefused(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	quote := file(t, "quote.msg")
	sign := func(b []byte) []byte {
		t.Helper()
		digest := sha256.Sum256(b)
		s, err := rsa.SignPKCS1v15(nil, key, crypto.SHA256, digest[:])
		if err != nil {
			t.Fatal(err)
		}
		return append([]byte{0, 0x14, 0, 0x0b, 1, 0}, s...)
	}
	if _, err := verifyQuote(&key.PublicKey, quote, sign(quote)); err != nil {
		t.Fatal(err)
	}
	for size := range len(quote) {
		if _, err := verifyQuote(&key.PublicKey, quote[:size], sign(quote[:size])); err == nil {
			t.Errorf("%d bytes of a quote were accepted", size)
		}
	}
	for name, at := range map[string]int{"not made by the TPM": 0, "another type": 5, "two banks": 0x69, "another bank": 0x6b, "other registers": 0x6d} {
		changed := bytes.Clone(quote)
		changed[at] ^= 3
		if _, err := verifyQuote(&key.PublicKey, changed, sign(changed)); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := verifyQuote(&key.PublicKey, append(quote, 0), sign(append(quote, 0))); err == nil {
		t.Error("a quote with bytes after it was accepted")
	}
}

func FuzzEvidence(f *testing.F) {
	m := newMachine(f)
	text, err := json.Marshal(azurecvm.Evidence{HCLReport: m.hcl(f, claims(f)), TPMQuote: file(f, "quote.msg"), TPMSignature: file(f, "quote.sig"), ReportData: m.data[:]})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	v := azurecvm.Verifier{SNP: snp.Verifier{Roots: m.root}, V1: true}
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, _ := v.Explain(b, m.chip.Endorsements(), nil, now()); r != nil && r.ReportData != m.data {
			t.Error("other data was accepted")
		}
	})
}
