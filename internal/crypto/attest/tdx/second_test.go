package tdx_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-tdx-guest/abi"
	pb "github.com/google/go-tdx-guest/proto/tdx"
	"github.com/google/go-tdx-guest/verify"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/lab/testkit"
)

func firstCertificate(text []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("no certificate")
	}
	return x509.ParseCertificate(block.Bytes)
}

// offline responds to the requests of Google's library from the simulated CPU's collateral.
type offline struct{ *tdx.Collateral }

func (o offline) Get(address string) (map[string][]string, []byte, error) {
	signers, issuers := cpu().IssuerChains()
	header := func(name string, chain []byte) map[string][]string {
		return map[string][]string{name: {url.QueryEscape(string(chain))}}
	}
	switch {
	case o.Collateral == nil:
	case strings.Contains(address, "/v4/tcb?"):
		return header("Tcb-Info-Issuer-Chain", signers), o.TCBInfo, nil
	case strings.HasSuffix(address, "/v4/qe/identity"):
		return header("Sgx-Enclave-Identity-Issuer-Chain", signers), o.QEIdentity, nil
	case strings.Contains(address, "/v4/pckcrl?"):
		return header("Sgx-Pck-Crl-Issuer-Chain", issuers), o.PCKCRL, nil
	case strings.HasSuffix(address, "/IntelSGXRootCA.der"):
		return nil, o.RootCRL, nil
	}
	return nil, nil, errors.New("offline")
}

// TestRecordedQuotesMatchASecondVerifier: Google's library accepts the same quotes of version 4
// under Intel's published root, and reads the same registers.
func TestRecordedQuotesMatchASecondVerifier(t *testing.T) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(file(t, "intel_root.pem"))
	for name, refusal := range verdicts {
		quote := file(t, name)
		if quote[0] != 4 || refusal != "" {
			continue
		}
		v, data := verifier(quote)
		if err := verify.RawTdxQuote(quote, &verify.Options{Now: v.Now(), TrustedRoots: roots, Getter: offline{}}); err != nil {
			t.Errorf("%s, theirs: %v", name, err)
		}
		ours := testkit.Must(v.Verify(attest.Quote{Format: attest.FormatTDX, Evidence: quote}, data)).TDX
		theirs := testkit.Must(abi.QuoteToProto(quote)).(*pb.QuoteV4).GetTdQuoteBody()
		same := bytes.Equal(ours.MRTD[:], theirs.GetMrTd()) && bytes.Equal(ours.ConfigID[:], theirs.GetMrConfigId())
		for i, r := range theirs.GetRtmrs() {
			same = same && bytes.Equal(ours.RTMR[i][:], r)
		}
		if !same {
			t.Errorf("%s: ours %+v, theirs %v", name, ours, theirs)
		}
	}
}

// TestSimulatedQuotesMatchASecondVerifier also shows that the simulation has Intel's formats.
func TestSimulatedQuotesMatchASecondVerifier(t *testing.T) {
	signers, _ := cpu().IssuerChains()
	_, rest := pem.Decode(signers)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(rest)
	for _, name := range []string{
		"good", "newer firmware", "module of TDX 1.0", "module with own levels", "old module of TDX 1.0", "old module", "older module",
		"unknown module", "other family", "other PCE", "collateral of SGX", "identity of SGX", "old enclave", "foreign enclave", "other product",
		"enclave under debug", "other features", "unbound key", "CPU revoked", "issuer revoked", "signer revoked", "expired",
	} {
		q := machines[name].evidence()
		_, ours := trusting().Verify(q, key)
		theirs := verify.RawTdxQuote(q.Evidence, &verify.Options{
			Now: time.Now(), TrustedRoots: roots, GetCollateral: true, CheckRevocations: true, Getter: offline{testkit.Must(tdx.ParseCollateral(q.Endorsements))},
		})
		if (ours == nil) != (theirs == nil) {
			t.Errorf("%s: ours %v, theirs %v", name, ours, theirs)
		}
	}
}
