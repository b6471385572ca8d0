package tdx

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"flag"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"synod/internal/crypto/attest"
)

func file(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// recorded is Intel's collateral for the CPU of google-tdx_prod_quote_SPR_E4.dat, of June 2023.
func recorded(t testing.TB) Collateral {
	chain := string(file(t, "google-tcbinfo.chain"))
	return Collateral{
		TCBInfo:    Response{file(t, "google-sample_tcbInfo_response"), chain},
		QEIdentity: Response{file(t, "google-sample_qeIdentity_response"), chain},
		PCKCRL:     Response{file(t, "google-pckcrl"), string(file(t, "google-pckcrl.chain"))},
		RootCRL:    Response{Body: file(t, "google-rootcrl.der")},
	}
}

// later is the collateral of October 2025 for another family; its lists were not recorded.
func later(t testing.TB) Collateral {
	chain := string(file(t, "google-tcbinfo.chain"))
	return Collateral{TCBInfo: Response{file(t, "trustee-tcbInfo.json"), chain}, QEIdentity: Response{file(t, "trustee-enclaveIdentity.json"), chain}}
}

func reportData(quote []byte) (attest.ReportData, [32]byte) {
	const at = 48 + 520 // header, body up to the report data
	return attest.ReportData(quote[at:][:32]), [32]byte(quote[at+32:][:32])
}

func verifier(c ...Collateral) attest.Verifier {
	return attest.Verifier{
		Now:    func() time.Time { return time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC) },
		Others: []attest.Other{Verifier{Collateral: c}},
	}
}

// TestRecordedQuotesGetTheRightVerdict has quotes of real CPUs, each with the right verdict.
func TestRecordedQuotesGetTheRightVerdict(t *testing.T) {
	for name, want := range map[string]string{
		"google-cos-113-tdx-quote.dat":     "",
		"google-tdx_prod_quote_SPR_E4.dat": "",
		"trustee-azure-td-quote.bin":       "",
		"trustee-tdx_quote_6.dat":          "",
		"trustee-tdx_quote_4.dat":          "the guest's attributes allow debugging",
		"google-quote_v5_sample.dat":       "the quote has version 5, only version 4 is supported",
		"trustee-tdx_quote_5.dat":          "the quote has version 5, only version 4 is supported",
	} {
		q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, name)}
		data, nonce := reportData(q.Evidence)
		v := verifier()
		v.Nonce = nonce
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
		v.Policy = &attest.Policy{TDX: attest.CodePolicy{
			HostData: []string{hex.EncodeToString(claims.HostData[:])}, Measurements: []string{hex.EncodeToString(claims.Measurement)},
		}}
		kind := attest.ErrTCB // no policy accepts firmware that nobody has checked
		if name == "trustee-tdx_quote_6.dat" {
			kind = attest.ErrHostData // a SHA-384 digest
		}
		if _, err := v.Verify(q, data); !errors.Is(err, kind) {
			t.Errorf("%s, by a policy: %v, want %v", name, err, kind)
		}
	}
}

// TestCollateralIsCheckedAgainstTheQuote has Intel's collateral for a quote of older firmware.
func TestCollateralIsCheckedAgainstTheQuote(t *testing.T) {
	q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, "google-tdx_prod_quote_SPR_E4.dat")}
	data, nonce := reportData(q.Evidence)
	for name, tc := range map[string]struct {
		change func(*Collateral)
		days   int
		want   string
	}{
		"as it was":  {func(*Collateral) {}, 1, "no matching TCB level found"},
		"expired":    {func(*Collateral) {}, 60, "expired"},
		"no lists":   {func(c *Collateral) { c.PCKCRL, c.RootCRL = Response{}, Response{} }, 1, "no matching TCB level found"},
		"one list":   {func(c *Collateral) { c.PCKCRL = Response{} }, 1, "want both revocation lists"},
		"only lists": {func(c *Collateral) { c.TCBInfo = Response{} }, 1, "the revocation lists cannot be checked without Intel's tcbInfo and enclaveIdentity for family 50806f000000"},
		"no chain":   {func(c *Collateral) { c.TCBInfo.IssuerChain = "" }, 1, "unable to receive tcbInfo"},
		"other list": {func(c *Collateral) { c.PCKCRL.Body = c.RootCRL.Body }, 1, "PCK CRL"},
		"changed": {func(c *Collateral) {
			c.TCBInfo.Body = bytes.Replace(c.TCBInfo.Body, []byte(`"pcesvn":11`), []byte(`"pcesvn":10`), 1)
		}, 1, "could not verify response body"},
		// A second member that only a reader of any case sees.
		"added in other letters": {func(c *Collateral) {
			var body struct {
				TCBInfo json.RawMessage `json:"tcbInfo"`
			}
			if err := json.Unmarshal(c.TCBInfo.Body, &body); err != nil {
				t.Fatal(err)
			}
			forged := regexp.MustCompile(`"svn":[0-9]+`).ReplaceAll(body.TCBInfo, []byte(`"svn":0`))
			c.TCBInfo.Body = append(append(bytes.TrimSuffix(bytes.TrimSpace(c.TCBInfo.Body), []byte("}")), `,"TCBINFO":`...), append(forged, '}')...)
		}, 1, "no matching TCB level found"},
	} {
		c := recorded(t)
		at := c.Issued().Add(time.Duration(tc.days) * 24 * time.Hour)
		tc.change(&c)
		v := attest.Verifier{Now: func() time.Time { return at }, Nonce: nonce, Others: []attest.Other{Verifier{Collateral: []Collateral{later(t), c}}}}
		if _, err := v.Verify(q, data); !errors.Is(err, attest.ErrInvalid) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %s", name, err, tc.want)
		}
	}
}

// TestEachFlippedBitOfAQuoteIsRefused changes single bits of a quote.
func TestEachFlippedBitOfAQuoteIsRefused(t *testing.T) {
	q := attest.Quote{Format: attest.FormatTDX, Evidence: file(t, "trustee-azure-td-quote.bin")}
	const size = 632                                                                    // of header and body; then the length of what follows
	q.Evidence = q.Evidence[:size+4+int(binary.LittleEndian.Uint32(q.Evidence[size:]))] // without the buffer's rest
	data, nonce := reportData(q.Evidence)
	v := verifier()
	v.Nonce = nonce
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
			t.Errorf("byte %#x, bit %d: %v", bit/8, bit%8, err)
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
	f.Add(file(f, "trustee-azure-td-quote.bin"))
	f.Add(file(f, "trustee-tdx_quote_5.dat"))
	good := file(f, "trustee-azure-td-quote.bin")
	data, nonce := reportData(good)
	v := verifier()
	v.Nonce = nonce
	f.Fuzz(func(t *testing.T, b []byte) {
		_, err := v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: b}, data)
		if err == nil && !bytes.Equal(b[:632], good[:632]) {
			t.Error("another quote was accepted")
		}
		if err != nil && !errors.Is(err, attest.ErrInvalid) && !errors.Is(err, attest.ErrReportData) {
			t.Errorf("got %v, want no error, ErrInvalid or ErrReportData", err)
		}
	})
}

func FuzzCollateral(f *testing.F) {
	c := recorded(f)
	f.Add(c.TCBInfo.Body, c.TCBInfo.IssuerChain)
	quote := file(f, "google-tdx_prod_quote_SPR_E4.dat")
	data, nonce := reportData(quote)
	f.Fuzz(func(t *testing.T, body []byte, chain string) {
		c := c
		c.TCBInfo = Response{body, chain}
		v := attest.Verifier{Now: func() time.Time { return time.Date(2023, 7, 1, 0, 0, 0, 0, time.UTC) }, Nonce: nonce, Others: []attest.Other{Verifier{Collateral: []Collateral{c}}}}
		if claims, err := v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: quote}, data); err == nil && claims.TDX.UpToDate {
			t.Error("forged collateral was accepted")
		}
	})
}
