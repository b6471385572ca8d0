package tdx

import (
	"crypto/x509"
	_ "embed"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/go-tdx-guest/abi"
	"github.com/google/go-tdx-guest/pcs"
	pb "github.com/google/go-tdx-guest/proto/tdx"
	"github.com/google/go-tdx-guest/verify"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// quoteMax limits a quote, in bytes; they have 5 KB, in a buffer of 8000.
const quoteMax = 64 << 10

// intelRoot is from https://certificates.trustedservices.intel.com/Intel_SGX_Provisioning_Certification_RootCA.pem.
//
//go:embed intel_root.pem
var intelRoot []byte

// Verifier verifies quotes. The zero value has no collateral.
type Verifier struct {
	// Collateral is by CPU family; see Collateral.
	Collateral []Collateral

	roots *x509.CertPool // nil is Intel's; tests of this package have their own
}

// Format returns attest.FormatTDX.
func (Verifier) Format() attest.Format { return attest.FormatTDX }

// Explain checks a quote up to its policy; see attest.Other.
func (v Verifier) Explain(q attest.Quote, now time.Time) (attest.Claims, [64]byte, []attest.Step) {
	var steps []attest.Step
	step := func(c snp.Check, detail string, err error) bool {
		steps = append(steps, attest.Step{Check: c, Detail: detail, Err: err})
		return err == nil
	}
	quote, err := parse(q.Evidence)
	if !step(snp.CheckReport, "TDX quote, version 4", err) {
		return attest.Claims{}, [64]byte{}, steps
	}
	roots := v.roots
	if roots == nil {
		roots = x509.NewCertPool()
		roots.AppendCertsFromPEM(intelRoot)
	}
	if !step(snp.CheckSignature, "signature, and its chain to Intel's root", check(q.Evidence, &verify.Options{Now: now, TrustedRoots: roots, Getter: offline{}})) {
		return attest.Claims{}, [64]byte{}, steps
	}
	body := quote.GetTdQuoteBody()
	if !step(snp.CheckGuest, "debugging and migration off, Intel's TDX module", checkGuest(body)) {
		return attest.Claims{}, [64]byte{}, steps
	}
	claims := claimsOf(body)
	family, err := familyOf(quote)
	if err != nil {
		step(snp.CheckChip, "", err)
		return attest.Claims{}, [64]byte{}, steps
	}
	for _, c := range v.Collateral {
		if c.family() != family {
			continue
		}
		lists, err := c.hasRevocations()
		if err == nil {
			err = check(q.Evidence, &verify.Options{
				Now: now, TrustedRoots: roots, Getter: offline{&c}, GetCollateral: true, CheckRevocations: lists,
			})
		}
		detail := "up to date by Intel's collateral for family " + family
		if !lists {
			detail += ", which has no revocation lists"
		}
		if !step(snp.CheckChip, detail, err) {
			return attest.Claims{}, [64]byte{}, steps
		}
		claims.TDX.UpToDate = true
		return claims, [64]byte(body.GetReportData()), steps
	}
	for _, c := range v.Collateral { // a list that nobody reads might name this CPU
		if lists, err := c.hasRevocations(); lists || err != nil {
			step(snp.CheckRevocation, "", fmt.Errorf("the revocation lists cannot be checked without Intel's tcbInfo and enclaveIdentity for family %s", family))
			return attest.Claims{}, [64]byte{}, steps
		}
	}
	steps = append(steps, attest.Step{
		Check: snp.CheckChip, Skipped: true,
		Detail: "signature and chain only: no collateral for family " + family + ", so firmware version and revocation are unknown",
	})
	return claims, [64]byte(body.GetReportData()), steps
}

// check verifies a quote from its bytes, because the library writes into a parsed one.
func check(quote []byte, o *verify.Options) (err error) {
	defer malformed(&err)
	return verify.RawTdxQuote(quote, o)
}

// malformed turns a panic into an error. The library does not check all lengths in a quote.
func malformed(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("the quote or the collateral is malformed: %v", r)
	}
}

func parse(b []byte) (quote *pb.QuoteV4, err error) {
	defer malformed(&err)
	if len(b) > quoteMax {
		return nil, fmt.Errorf("the quote has %d bytes, more than %d", len(b), quoteMax)
	}
	if len(b) >= 2 && (b[0] != 4 || b[1] != 0) {
		return nil, fmt.Errorf("the quote has version %d, only version 4 is supported", int(b[0])|int(b[1])<<8)
	}
	parsed, err := abi.QuoteToProto(b)
	if err != nil {
		return nil, err
	}
	quote, ok := parsed.(*pb.QuoteV4)
	if !ok {
		return nil, errors.New("only quotes of version 4 are supported")
	}
	return quote, nil
}

// Bits of the guest's attributes (Intel TDX module ABI, TD_ATTRIBUTES).
const (
	attributesDebug     = 0 // the whole byte: the guest is under debug
	attributesSecurity  = 3
	attributesMigration = 1 << 5 // bit 29
)

// checkGuest refuses guests that others can look into or copy, and TDX modules that Intel has
// not signed.
func checkGuest(body *pb.TDQuoteBody) error {
	attributes := body.GetTdAttributes()
	switch {
	case attributes[attributesDebug] != 0:
		return errors.New("the guest's attributes allow debugging, so the host can read its memory")
	case attributes[attributesSecurity]&attributesMigration != 0:
		return errors.New("the guest's attributes allow migration, so another guest can receive its memory")
	case !zero(body.GetMrSignerSeam()) || !zero(body.GetSeamAttributes()):
		return errors.New("the TDX module is not Intel's production module")
	}
	return nil
}

func zero(b []byte) bool {
	return !slices.ContainsFunc(b, func(x byte) bool { return x != 0 })
}

func claimsOf(body *pb.TDQuoteBody) attest.Claims {
	t := &attest.TDX{MRTD: [48]byte(body.GetMrTd()), ConfigID: [48]byte(body.GetMrConfigId())}
	for i, r := range body.GetRtmrs() {
		t.RTMR[i] = [48]byte(r)
	}
	return attest.Claims{Platform: attest.PlatformTDX, Measurement: t.Measurement(), HostData: [32]byte(t.ConfigID[:32]), TDX: t}
}

// familyOf returns the family of CPUs (FMSPC) that the quote's certificate names, in hex.
func familyOf(quote *pb.QuoteV4) (string, error) {
	chain := quote.GetSignedData().GetCertificationData().GetQeReportCertificationData().GetPckCertificateChainData().GetPckCertChain()
	block, _ := pem.Decode(chain)
	if block == nil {
		return "", errors.New("the quote's certificates are not PEM")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return "", err
	}
	extensions, err := pcs.PckCertificateExtensions(cert)
	if err != nil {
		return "", err
	}
	if _, err := hex.DecodeString(extensions.FMSPC); err != nil {
		return "", err
	}
	return extensions.FMSPC, nil
}
