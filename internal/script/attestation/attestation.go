// Package attestation verifies, for applications, the evidence of machines outside the service. The checks are those
// of package attest, by which nodes judge each other and clients judge nodes.
//
// The caller of an endpoint has chosen the evidence, and the host the time. Only the policy is the application's.
package attestation

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"synod/app"
	"synod/internal/crypto/attest"
)

// evidenceMax bounds the work for one piece of evidence, in bytes. Real evidence has less than 30 KB.
const evidenceMax = 256 << 10

// A Simulation takes the place of attest.Verifier.Examine for evidence that no hardware has signed.
type Simulation func(v attest.Verifier, report []byte, want attest.ReportData) (attest.Claims, []attest.Step)

// Verifier verifies evidence. The zero value trusts AMD's and Intel's roots, and knows no revocation list of AMD.
type Verifier struct {
	// OfNode returns a node's own settings, for a policy.
	OfNode func(*attest.Policy) attest.Verifier
	// Simulation is nil in every real service. No configuration sets it, and a node's binary contains none.
	Simulation Simulation
}

// VerifyEvidence does the work of app.Context.VerifyEvidence.
func (v Verifier) VerifyEvidence(e app.Evidence, reportData, policy []byte, now time.Time) (app.Attested, error) {
	parsed, err := parsePolicy(policy)
	if err != nil {
		return app.Attested{}, fmt.Errorf("the policy is not valid: %w", err)
	}
	if len(reportData) != 32 && len(reportData) != 64 {
		return app.Attested{}, fmt.Errorf("the report data has %d bytes: pass 32 or 64", len(reportData))
	}
	verifier := attest.Verifier{Policy: parsed}
	if v.OfNode != nil {
		verifier = v.OfNode(parsed)
	}
	verifier.Now = func() time.Time { return now }
	copy(verifier.Nonce[:], reportData[32:])
	claims, steps := v.examine(verifier, e, attest.ReportData(reportData))
	found := attestedBy(claims)
	for _, step := range steps {
		if step.Err != nil {
			return app.Attested{}, &app.EvidenceError{Check: string(step.Check), Reason: step.Err.Error(), Found: found}
		}
	}
	return *found, nil
}

func (v Verifier) examine(verifier attest.Verifier, e app.Evidence, want attest.ReportData) (attest.Claims, []attest.Step) {
	refuse := func(format string, args ...any) (attest.Claims, []attest.Step) {
		return attest.Claims{}, []attest.Step{{Check: attest.CheckFormat, Err: fmt.Errorf(format, args...)}}
	}
	size := len(e.Report) + len(e.Endorsements) + len(e.UVMEndorsements)
	quote := attest.Quote{Evidence: e.Report, Endorsements: e.Endorsements, UVMEndorsements: e.UVMEndorsements}
	switch {
	case size > evidenceMax:
		return refuse("the evidence has %d bytes, and the limit is %d", size, evidenceMax)
	case e.Format == app.EvidenceSNP:
		quote.Format = attest.FormatSNP
	case e.Format == app.EvidenceTDX:
		quote.Format = attest.FormatTDX
	case e.Format == app.EvidenceSimulated && v.Simulation != nil:
		return v.Simulation(verifier, e.Report, want)
	case e.Format == app.EvidenceSimulated:
		return refuse("simulated evidence proves nothing, so only tests and the first node of a sandbox accept it")
	default:
		return refuse("the format is %.40q, and only SNP and TDX prove what runs", e.Format)
	}
	return verifier.Examine(quote, want)
}

// parsePolicy refuses unknown keys, because a mistyped restriction would otherwise have no effect.
func parsePolicy(text []byte) (*attest.Policy, error) {
	var parts struct {
		SNP attest.SNPPolicy `json:"snp"`
		TDX attest.TDXPolicy `json:"tdx"`
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&parts)
	if err != nil {
		return nil, err
	}
	if len(parts.TDX.Measurements) > 0 && parts.TDX.MinimumEvaluation == 0 {
		return nil, errors.New("tdx needs minimumTcbEvaluationDataNumber, because Intel's old collateral has old firmware as up to date")
	}
	return &attest.Policy{SNP: parts.SNP, TDX: parts.TDX}, nil
}

// attestedBy returns nil for the claims of invalid evidence.
func attestedBy(c attest.Claims) *app.Attested {
	if c.Platform == "" {
		return nil
	}
	a := &app.Attested{Platform: string(c.Platform), Measurement: hex.EncodeToString(c.Measurement), HostData: hex.EncodeToString(c.HostData[:])}
	if c.SNP != nil {
		a.CPUID, a.Chip, a.TCB = c.SNP.CPUID(), c.SNP.Chip(), c.SNP.LowestTCB().String()
	}
	if c.TDX != nil {
		a.Evaluation = c.TDX.Evaluation
	}
	return a
}
