package evidence

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
)

// Options are the settings of a check.
type Options struct {
	// Policy is what the evidence is compared with; nil: nothing.
	Policy *Policy
	// AllowVirtual accepts virtual evidence, which proves nothing.
	AllowVirtual bool
	// NeedsOrigin refuses keys of unproven origin whatever the policy says, unless AllowVirtual is set.
	NeedsOrigin bool
	// AllowOutOfDate accepts firmware on Intel TDX that is out of date, for callers that only ask what
	// runs. If the policy names code, its grace period decides instead.
	AllowOutOfDate bool
	// Roots are for simulated chips in tests; nil elsewhere.
	Roots snp.Roots
	// Time is when certificates must be valid. The zero value is the present, and for quotes of
	// Intel TDX without Nonce the date of the collateral, if there is some.
	Time time.Time
	// Endorsements has what makers say about the machine, besides what comes with the evidence.
	Endorsements Endorsements
	// NodeID is the SHA-256 of the node's public key in hex, which the evidence must bind. ""
	// is the one that comes with the evidence.
	NodeID string
	// Nonce is what fresh evidence must contain.
	Nonce []byte
	// Stored says that the evidence is as old as its node or its founding statement. It has no nonce, and
	// Intel's collateral is checked as of its own date, whatever Time is.
	Stored bool

	ofNode bool // the evidence is that of a service's node, which makes only some formats
}

// noPolicy says why code is not compared.
func (o *Options) noPolicy() string {
	if o.Policy != nil {
		return "the policy lists no allowed code"
	}
	return "no policy"
}

// now returns the time of the check.
func (o *Options) now() time.Time {
	if o.Time.IsZero() {
		return time.Now()
	}
	return o.Time
}

// Check checks evidence of one node or guest.
func Check(r *Recorded, o Options) *Result {
	result := checkOne(r, o)
	result.warnOfGrace(&o)
	return result
}

// checkOne is Check without the warnings that are the same for all nodes of a service.
func checkOne(r *Recorded, o Options) *Result {
	o.NodeID = cmp.Or(o.NodeID, r.NodeID)
	result := &Result{Format: string(r.Quote.Format), NodeID: o.NodeID, Note: r.Note}
	result.evidence(r, &o)
	result.conclude(&o)
	return result
}

// CheckAll checks the evidence of several nodes or guests.
func CheckAll(all []Recorded, o Options) *Results {
	out := &Results{Accepted: true, Evidence: []*Result{}}
	for i := range all {
		r := Check(&all[i], o)
		out.Evidence = append(out.Evidence, r)
		out.Accepted = out.Accepted && r.Accepted
	}
	return out
}

// verifier returns the verifier for evidence, and the evidence with its endorsements.
func (o *Options) verifier(r *Recorded) (attest.Verifier, attest.Quote) {
	q := r.Quote
	at := o.Time
	settings := snp.Verifier{Roots: o.Roots, RevocationLists: o.Endorsements.lists}
	// Evidence without a nonce is as old as its node, and so is Intel's collateral in it.
	v := attest.Verifier{Stored: (at.IsZero() || o.Stored) && len(o.Nonce) == 0, AllowOutOfDate: o.AllowOutOfDate, GracePeriod: o.Policy.grace()}
	if o.Policy.NamesCode() {
		v.Policy = o.Policy.attest()
		settings.VLEK = o.Policy.SNP != nil && o.Policy.SNP.AllowVLEK
	}
	switch q.Format {
	case attest.FormatTDX:
		v.Collateral = o.Endorsements.collateral()
	case attest.FormatSNP, attest.FormatAzureCVM, attest.FormatAzureCVMv2:
		if certs := o.Endorsements.chain(); certs != nil {
			q.Endorsements = certs
		}
		if o.Endorsements.uvm != nil {
			q.UVMEndorsements = o.Endorsements.uvm
		}
		v.AzureV1 = !o.ofNode
	}
	v.SNP = settings
	if !at.IsZero() {
		v.Now = func() time.Time { return at }
	}
	return v, q
}

// evidence adds the steps of the evidence itself, and returns whether it is valid and binds the
// node's key.
func (r *Result) evidence(from *Recorded, o *Options) bool {
	v, q := o.verifier(from)
	var want attest.ReportData
	known := o.NodeID != ""
	if known {
		id, err := hex.DecodeString(o.NodeID)
		if err != nil || len(id) != len(want) {
			return r.add(Step{Name: string(attest.CheckReportData), Result: Failed, Text: fmt.Sprintf("the node's ID is not 64 hex digits: %.80q", o.NodeID)})
		}
		copy(want[:], id)
	}
	if len(o.Nonce) > 0 {
		v.Nonce = attest.BindNonce(o.Nonce)
	}
	steps := v.Explain(q, want)
	r.Claims = claimsOf(v, q, steps)
	valid := true
	for _, s := range steps {
		step := Step{Name: string(s.Check), Value: s.Detail, Result: OK}
		switch {
		case s.Check == attest.CheckReportData && !known && len(o.Nonce) > 0:
			step.Result, step.Text, step.Hint = Failed, "the nonce cannot be checked without the node's key", "pass the node's certificate with --node-cert"
			valid = false
		case s.Check == attest.CheckReportData && !known:
			step.Result, step.Text = NotCompared, "the key to which it must belong is unknown"
		case s.Err != nil:
			step.Result, step.Text, step.Hint = Failed, reason(s.Err), advice(s.Check, s.Err, &q)
			if !slices.Contains(compares, s.Check) {
				step.Value = "" // it describes what passes
			}
			valid = false
		case s.Skipped && slices.Contains(compares, s.Check):
			step.Result, step.Text = NotCompared, o.noPolicy()
		case s.Skipped:
			step.Value, step.Result, step.Text = "", NotCompared, s.Detail
		case q.Format == attest.FormatVirtual:
			step.Result = Unproven
		}
		if s.Check == attest.CheckFormat && q.Format == attest.FormatVirtual {
			step.Value, step.Text = string(q.Format), nothing
		}
		if s.Check == attest.CheckHostData && q.Format != attest.FormatVirtual && s.Detail == zeroHostData {
			r.Warning = o.Policy.zeroWarning(hex.EncodeToString(r.Claims.Measurement))
		}
		if text, advice := o.Policy.mismatch(&r.Claims, s.Err); text != "" {
			step.Text, step.Hint = text, advice
		}
		r.add(step)
	}
	r.Hardware = valid && q.Format != attest.FormatVirtual
	return valid
}

// claimsOf returns what valid evidence says, whatever the policy allows and whichever key it binds.
func claimsOf(v attest.Verifier, q attest.Quote, steps []attest.Step) attest.Claims {
	last := steps[len(steps)-1]
	data, err := hex.DecodeString(last.Detail)
	if last.Check != attest.CheckReportData || err != nil || len(data) != snp.ReportData.Size {
		return attest.Claims{}
	}
	v.AllowOutOfDate = true
	v.Policy, v.Nonce, q.UVMEndorsements = nil, [32]byte(data[32:]), nil
	claims, _ := v.Verify(q, attest.ReportData(data)) // the steps have the errors
	return claims
}

// compares are the checks that compare a value of the evidence.
var compares = []snp.Check{attest.CheckHostData, attest.CheckMeasurement, attest.CheckTCB, attest.CheckReportData}

// reason returns an error without the words that the step says already.
func reason(err error) string {
	text := err.Error()
	for _, kind := range []error{attest.ErrInvalid, attest.ErrReportData, attest.ErrUVM, attest.ErrTCB, attest.ErrPlatformFlags} {
		if errors.Is(err, kind) {
			if short, ok := strings.CutPrefix(text, kind.Error()+": "); ok {
				text = short
			}
		}
	}
	return strings.TrimPrefix(text, "SEV-SNP: ")
}
