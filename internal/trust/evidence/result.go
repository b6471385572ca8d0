package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
)

// Outcome is the result of a step.
type Outcome string

// The outcomes of a step.
const (
	OK          Outcome = "ok"
	Failed      Outcome = "failed"
	NotCompared Outcome = "not compared" // nothing to compare with
	Unproven    Outcome = "unproven"     // not refuted, but no hardware proves it
)

// Step is one check.
type Step struct {
	Name   string  `json:"name"`
	Value  string  `json:"value,omitempty"` // what was found
	Result Outcome `json:"result"`
	Text   string  `json:"text,omitempty"` // the reason, if the result is not OK
	Hint   string  `json:"hint,omitempty"` // what to do
}

// Result is the result of all checks, in their order.
type Result struct {
	// Accepted reports whether no check failed. Virtual evidence is accepted only if the
	// caller or the policy allows it.
	Accepted bool `json:"accepted"`
	// Trusted is the fingerprint of the service that has certified the node, if the caller or its
	// policy names that key. Evidence alone is about no service.
	Trusted *string `json:"trusted"`
	// Hardware reports whether hardware proves the result. Without it, nothing is proven about
	// the machine and the code, or others may have the service's key.
	Hardware bool   `json:"hardware"`
	Verdict  string `json:"verdict"`
	Hint     string `json:"hint,omitempty"`
	NodeID   string `json:"node_id,omitempty"`
	Format   string `json:"evidence_format"`
	Note     string `json:"note,omitempty"`
	Warning  string `json:"warning,omitempty"` // why the evidence may prove less than the verdict suggests
	Steps    []Step `json:"steps"`
	// Claims is what the evidence says, also if the policy refuses it. It is zero for invalid evidence.
	Claims attest.Claims `json:"-"`

	serviceGrace *tdx.GracePeriod // of the join policy, if the node has shown one
}

// Results are the results for the nodes in one input.
type Results struct {
	Accepted bool      `json:"accepted"` // whether all are accepted
	Evidence []*Result `json:"evidence"`
}

// nothing is what virtual evidence proves.
const nothing = "virtual evidence proves nothing about the machine or the code"

// add appends a step and returns whether it did not fail.
func (r *Result) add(s Step) bool {
	r.Steps = append(r.Steps, s)
	return s.Result != Failed
}

// compared appends a step that compares a value. With virtual evidence, equal proves nothing.
func (r *Result) compared(name, value string, err error, hint string) {
	s := Step{Name: name, Value: value, Result: OK}
	switch {
	case err != nil:
		s.Result, s.Text, s.Hint = Failed, err.Error(), hint
	case !r.Hardware:
		s.Result = Unproven
	}
	r.add(s)
}

// conclude sets the verdict from the steps.
func (r *Result) conclude(o *Options) {
	for _, s := range r.Steps {
		if s.Result == Failed {
			r.Accepted, r.Verdict, r.Hint = false, fmt.Sprintf("refused: %s: %s", s.Name, s.Text), s.Hint
			return
		}
	}
	virtual := r.Format == string(attest.FormatVirtual)
	origin := slices.IndexFunc(r.Steps, func(s Step) bool { return s.Name == stepOrigin && s.Result == Unproven })
	switch {
	case origin >= 0:
		// A client that accepts virtual nodes, or names no code, has not asked who has the keys.
		hasAsked := o.NeedsOrigin || (o.Policy.NamesCode() && o.Policy.Virtual == nil)
		r.Accepted, r.Hardware = o.AllowVirtual || !hasAsked, false
		r.Verdict, r.Hint = "not verified: the origin of the keys is unproven: "+r.Steps[origin].Text, r.Steps[origin].Hint
	case virtual && o.Policy != nil && o.Policy.Virtual != nil:
		r.Accepted, r.Verdict = true, "not verified: "+nothing+"; accepted because the policy names this virtual code"
	case virtual && o.AllowVirtual:
		r.Accepted, r.Verdict = true, "not verified: "+nothing+"; accepted as requested"
	case virtual:
		r.Verdict, r.Hint = "not verified: "+nothing, "for development, accept virtual evidence explicitly (--allow-virtual), or use a policy that names the virtual code"
	case !o.Policy.NamesCode():
		r.Accepted, r.Verdict = true, "the hardware proves these values; no policy says whether the code is right"
	default:
		r.Accepted, r.Verdict = true, "verified: the hardware proves code that the policy allows"
	}
	if first := r.Steps[0]; first.Name == stepCertificate && first.Result == NotCompared {
		if rest, ok := strings.CutPrefix(r.Verdict, "verified: "); ok {
			r.Verdict = "consistent: " + rest
		}
		r.Verdict += "; which service this is was not compared"
		r.Hint = cmp.Or(r.Hint, first.Hint)
	}
}

// advice returns what to do about a failed check of evidence.
func advice(check snp.Check, err error, q *attest.Quote) string {
	const publisher = "compare it with the value of the code's publisher. Only if it is right, add it to the policy file"
	switch {
	case errors.Is(err, azurecvm.ErrOutsideInput):
		return "start the machine from the image's boot disk alone, without a command line, add-ons or drivers of its own"
	case errors.Is(err, azurecvm.ErrDocument):
		return "do not trust this machine: its TPM has measured another launch document than the evidence names"
	case errors.Is(err, tdx.ErrExpired):
		return "the node cannot renew Intel's collateral: see its log. For older evidence, set --time"
	case errors.Is(err, tdx.ErrOutOfDate):
		return "the operator of the host has to update its firmware. To accept the risk until then, set tdx_grace_period in the policy file"
	case errors.Is(err, tdx.ErrRejected):
		return "the operator of the host has to update its firmware"
	case check == attest.CheckTCB && q.Format == attest.FormatTDX:
		return "the evidence needs current collateral of Intel: restart the node, or pass it with --endorsements"
	}
	switch check {
	case attest.CheckFormat:
		if errors.Is(err, attest.ErrUnsupported) {
			return "use a newer release of synod, or the verifier of this platform's maker"
		}
		return "fetch the evidence again"
	case snp.CheckReport:
		if q.Format == attest.FormatSNP {
			report, _ := snp.Verifier{}.Explain(q.Evidence, nil, nil, time.Now())
			return snp.Unsupported(report)
		}
		return "evidence of older or newer firmware is not supported: ask the operator for the version of the host's firmware"
	case snp.CheckChain:
		if q.Format != attest.FormatTDX {
			return chainHint(q)
		}
	case snp.CheckRevocation:
		return "fetch the maker's current revocation list. If it names a certificate of this chip, do not trust the machine"
	case snp.CheckGuest:
		return "do not trust this machine: others may read or copy the guest's memory, or the report is not about a guest"
	case attest.CheckHostData, attest.CheckMeasurement, attest.CheckUVM:
		return publisher
	case attest.CheckTCB:
		return "if the policy's minimum_tcb lacks this CPU, or a part of its version, add that. If the version is too old, the operator of the host has to update its firmware"
	case attest.CheckChips, attest.CheckPlatformFlags:
		return "the node runs on a machine that the policy does not allow: ask its operator to move it"
	case attest.CheckReportData:
		return "the evidence belongs to another node, or is a replay: fetch it again from the node"
	}
	return "the evidence or its endorsements were changed, or do not belong together: fetch both again"
}

// chainHint says where the certificates of the chip in a report are.
func chainHint(q *attest.Quote) string {
	if len(q.Endorsements) > 0 {
		return "the certificates must be the chip's, its issuer's and the maker's root, and valid now; for older evidence, set --time"
	}
	const pass = "pass the chip's certificates with --endorsements"
	report, _ := snp.Verifier{}.Explain(q.Evidence, nil, nil, time.Now())
	if report == nil || report.SigningKey != 0 { // a provider's key: only the provider has the certificates
		return pass
	}
	product, err := report.Product()
	if err != nil {
		return pass
	}
	row, err := report.TCBRow(report.Reported)
	if err != nil {
		return pass
	}
	levels := ""
	for _, l := range []struct {
		name  string
		level *uint32
	}{{"fmcSPL", row.FMC}, {"blSPL", row.BootLoader}, {"teeSPL", row.TEE}, {"snpSPL", row.SNP}, {"ucodeSPL", row.Microcode}} {
		if l.level != nil {
			levels += fmt.Sprintf("&%s=%d", l.name, *l.level)
		}
	}
	const server = "https://kdsintf.amd.com/vcek/v1/"
	return fmt.Sprintf("%s. AMD publishes them at %s%s/%x?%s and %s%s/cert_chain", pass, server, product, report.VCEKChipID(), levels[1:], server, product)
}
