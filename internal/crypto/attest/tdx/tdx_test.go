package tdx_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"flag"
	"math/rand/v2"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/tdx"
)

func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name) //nolint:gosec // testdata
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func signer(t testing.TB) []byte {
	t.Helper()
	text, err := url.PathUnescape(string(file(t, "google-tcbinfo.chain")))
	block, _ := pem.Decode([]byte(text))
	if err != nil || block == nil {
		t.Fatalf("the header has no certificate: %v", err)
	}
	return block.Bytes
}

// recorded is Intel's collateral for the CPU of google-tdx_prod_quote_SPR_E4.dat, of June 2023.
func recorded(t testing.TB) *tdx.Collateral {
	return &tdx.Collateral{
		TCBInfo: file(t, "google-sample_tcbInfo_response"), QEIdentity: file(t, "google-sample_qeIdentity_response"),
		Signer: signer(t), PCKCRL: file(t, "google-pckcrl"), RootCRL: file(t, "google-rootcrl.der"),
	}
}

// signedSize returns the size of a quote's header and body.
func signedSize(quote []byte) int {
	if quote[0] == 5 {
		return 48 + 6 + 648
	}
	return 48 + 584
}

func reportData(quote []byte) (attest.ReportData, [32]byte) {
	at := 48 + 520 // header, body up to the report data
	if quote[0] == 5 {
		at += 6
	}
	return attest.ReportData(quote[at:]), [32]byte(quote[at+32:])
}

func at(t time.Time) func() time.Time { return func() time.Time { return t } }

// verifier expects the nonce of a recorded quote.
func verifier(quote []byte) (attest.Verifier, attest.ReportData) {
	data, nonce := reportData(quote)
	return attest.Verifier{Now: at(time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)), Nonce: nonce}, data
}

// verdicts has quotes of real CPUs, with the reason for a refusal.
var verdicts = map[string]string{
	"google-cos-113-tdx-quote.dat":     "",
	"google-tdx_prod_quote_SPR_E4.dat": "",
	"google-quote_v5_sample.dat":       "",
	"trustee-azure-td-quote.bin":       "",
	"trustee-tdx_quote_6.dat":          "",
	"trustee-tdx_quote_4.dat":          "the guest's attributes allow debugging",
	"trustee-tdx_quote_5.dat":          "a service TD is bound to the guest",
}

func TestRecordedQuotesGetTheRightVerdict(t *testing.T) {
	for name, want := range verdicts {
		q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, name)}
		v, data := verifier(q.Evidence)
		claims, err := v.Verify(q, data)
		if want != "" {
			if !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %s", name, err, want)
			}
			continue
		}
		if err != nil || claims.Platform != attest.PlatformTDX || claims.TDX.UpToDate || len(claims.Measurement) != 48 {
			t.Errorf("%s: got %+v, %v, want TDX claims with a measurement of 48 bytes, not known to be up to date", name, claims, err)
			continue
		}
		steps := v.Explain(q, data)
		if s := steps[3]; !s.Skipped || !strings.HasPrefix(s.Detail, "signature and chain only: no collateral for family ") {
			t.Errorf("%s: the result does not say that there was no collateral: %+v", name, steps)
		}
		data[0] ^= 1
		if _, err := v.Verify(q, data); !errors.Is(err, attest.ErrReportData) {
			t.Errorf("%s, for another key: %v", name, err)
		}
		data[0] ^= 1
		v.Policy = policyOf(claims)
		kind := attest.ErrTCB // no policy accepts firmware that nobody has checked
		if name == "trustee-tdx_quote_6.dat" {
			kind = attest.ErrHostData // a SHA-384 digest
		}
		if _, err := v.Verify(q, data); !errors.Is(err, kind) {
			t.Errorf("%s, by a policy: %v, want %v", name, err, kind)
		}
	}
}

func policyOf(c attest.Claims) *attest.Policy {
	code := attest.CodePolicy{HostData: []string{hex.EncodeToString(c.HostData[:])}, Measurements: []string{hex.EncodeToString(c.Measurement)}}
	return &attest.Policy{TDX: attest.TDXPolicy{CodePolicy: code}}
}

// TestCollateralIsCheckedAgainstTheQuote has Intel's collateral for a quote of older firmware.
func TestCollateralIsCheckedAgainstTheQuote(t *testing.T) {
	q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, "google-tdx_prod_quote_SPR_E4.dat")}
	for name, tc := range map[string]struct {
		change func(*tdx.Collateral)
		days   int
		want   string
	}{
		"as it was":  {func(*tdx.Collateral) {}, 1, "no matching TCB level found"},
		"expired":    {func(*tdx.Collateral) {}, 60, "expired"},
		"no lists":   {func(c *tdx.Collateral) { c.PCKCRL, c.RootCRL = nil, nil }, 1, "no matching TCB level found"},
		"one list":   {func(c *tdx.Collateral) { c.PCKCRL = nil }, 1, "want both revocation lists"},
		"only lists": {func(c *tdx.Collateral) { c.TCBInfo = nil }, 1, "the revocation lists cannot be checked without Intel's tcbInfo and enclaveIdentity for family 50806f000000"},
		"no chain":   {func(c *tdx.Collateral) { c.Signer = nil }, 1, "the certificate that signs Intel's collateral is missing"},
		"other list": {func(c *tdx.Collateral) { c.PCKCRL = c.RootCRL }, 1, "the revocation list of Intel SGX PCK Platform CA was not signed by it"},
		"changed": {func(c *tdx.Collateral) {
			c.TCBInfo = bytes.Replace(c.TCBInfo, []byte(`"pcesvn":11`), []byte(`"pcesvn":10`), 1)
		}, 1, "tcbInfo was not signed by Intel"},
		// A second member that only a reader of any case sees.
		"added in other letters": {func(c *tdx.Collateral) {
			var body struct {
				TCBInfo json.RawMessage `json:"tcbInfo"`
			}
			if err := json.Unmarshal(c.TCBInfo, &body); err != nil {
				t.Fatal(err)
			}
			forged := regexp.MustCompile(`"svn":[0-9]+`).ReplaceAll(body.TCBInfo, []byte(`"svn":0`))
			c.TCBInfo = append(append(bytes.TrimSuffix(bytes.TrimSpace(c.TCBInfo), []byte("}")), `,"TCBINFO":`...), append(forged, '}')...)
		}, 1, "no matching TCB level found"},
	} {
		v, data := verifier(q.Evidence)
		v.Collateral = recorded(t)
		v.Now = at(v.Collateral.Issued().AddDate(0, 0, tc.days))
		tc.change(v.Collateral)
		if _, err := v.Verify(q, data); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
}

// TestRecordedFirmwareIsOutOfDate has a CPU whose PCESVN is 11, where Intel wants 13. The collateral
// has the family in upper case, and levels for TDX modules.
func TestRecordedFirmwareIsOutOfDate(t *testing.T) {
	q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, "trustee-tdx_quote_6.dat")}
	v, data := verifier(q.Evidence)
	v.Collateral = &tdx.Collateral{TCBInfo: file(t, "trustee-tcbInfo.json"), QEIdentity: file(t, "trustee-enclaveIdentity.json"), Signer: signer(t)}
	v.Now = at(time.Date(2025, 5, 20, 0, 0, 0, 0, time.UTC)) // the recorded certificate of the signer ends a day later
	if _, err := v.Verify(q, data); !errors.Is(err, tdx.ErrRejected) || !strings.Contains(err.Error(), "the CPU's firmware has the TCB status OutOfDate") {
		t.Errorf("got %v, want firmware that is out of date", err)
	}
}

// TestUsersCollateralOfAnotherFamilyProvesNothing has Intel's collateral of October 2025.
func TestUsersCollateralOfAnotherFamilyProvesNothing(t *testing.T) {
	q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, "google-tdx_prod_quote_SPR_E4.dat")}
	v, data := verifier(q.Evidence)
	v.Collateral = &tdx.Collateral{TCBInfo: file(t, "trustee-tcbInfo.json"), QEIdentity: file(t, "trustee-enclaveIdentity.json"), Signer: signer(t)}
	if claims, err := v.Verify(q, data); err != nil || claims.TDX.UpToDate {
		t.Errorf("got %+v, %v, want a quote that is not known to be up to date", claims.TDX, err)
	}
}

// TestEachFlippedBitOfAQuoteIsRefused changes single bits of a quote of each version.
func TestEachFlippedBitOfAQuoteIsRefused(t *testing.T) {
	for _, name := range []string{"trustee-azure-td-quote.bin", "google-quote_v5_sample.dat"} {
		q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, name)}
		size := signedSize(q.Evidence)                                                      // then the length of what follows
		q.Evidence = q.Evidence[:size+4+int(binary.LittleEndian.Uint32(q.Evidence[size:]))] // without the buffer's rest
		v, data := verifier(q.Evidence)
		if _, err := v.Verify(q, data); err != nil {
			t.Fatal(err)
		}
		certificates := bytes.Index(q.Evidence, []byte("-----BEGIN"))
		good := ders(q.Evidence[certificates:])
		bits := rand.New(rand.NewPCG(1, 0)).Perm(8 * len(q.Evidence)) //nolint:gosec // a sample
		if !*allBits {
			bits = bits[:600]
		}
		for _, bit := range bits {
			other := q
			other.Evidence = bytes.Clone(q.Evidence)
			other.Evidence[bit/8] ^= 1 << (bit % 8)
			_, err := v.Verify(other, data)
			if err == nil && bit/8 >= certificates && ders(other.Evidence[certificates:]) == good {
				continue // white space, or bits that base64 does not use
			}
			if !errors.Is(err, attest.ErrInvalid) {
				t.Errorf("%s, byte %#x, bit %d: %v", name, bit/8, bit%8, err)
			}
		}
		for size := range len(q.Evidence) {
			if _, err := v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: q.Evidence[:size]}, data); !errors.Is(err, attest.ErrInvalid) {
				t.Errorf("%s, the first %d bytes: %v", name, size, err)
			}
		}
	}
}

var allBits = flag.Bool("all-bits", false, "change every bit of the quote, not a sample")

// ders returns certificates without their PEM.
func ders(text []byte) string {
	var all []byte
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			return string(all)
		}
		all = append(all, block.Bytes...)
	}
}

func FuzzQuote(f *testing.F) {
	good := file(f, "trustee-azure-td-quote.bin")
	f.Add(good)
	f.Add(file(f, "trustee-tdx_quote_5.dat"))
	v, data := verifier(good)
	f.Fuzz(func(t *testing.T, b []byte) {
		_, err := v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: b}, data)
		if err == nil && !bytes.Equal(b[:632], good[:632]) {
			t.Error("another quote was accepted")
		}
		if err != nil && !errors.Is(err, attest.ErrInvalid) && !errors.Is(err, attest.ErrReportData) {
			t.Errorf("got %v, want no error, ErrInvalid or ErrReportData", err)
		}
		if s, err := tdx.SubjectOf(b); err == nil && len(s.Family) != 12 {
			t.Errorf("the family is %q", s.Family)
		}
	})
}

func FuzzCollateral(f *testing.F) {
	f.Add(recorded(f).Encode())
	quote := file(f, "google-tdx_prod_quote_SPR_E4.dat")
	v, data := verifier(quote)
	v.Stored = true
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := tdx.ParseCollateral(b); err == nil && !bytes.Equal(c.Encode(), b) {
			t.Error("the collateral has two encodings")
		}
		if _, err := v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: quote, Endorsements: b}, data); err == nil && len(b) > 0 {
			t.Error("forged collateral was accepted")
		}
	})
}
