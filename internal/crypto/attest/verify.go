package attest

import (
	"bytes"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"synod/internal/crypto/attest/azurecvm"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
)

// Verifier verifies evidence. The zero value trusts the makers' roots only, and has no policy:
// it proves what runs and does not judge it.
type Verifier struct {
	// Now returns the time at which certificates must be valid; nil is time.Now.
	Now func() time.Time
	// Policy is what the evidence must satisfy; nil accepts all code.
	Policy *Policy
	// Nonce is what hardware evidence must have in the second 32 bytes of its report data.
	// They are zero in the evidence with which a node joins.
	Nonce [32]byte
	// SNP has the settings for reports of SEV-SNP, also in Azure's confidential virtual machines.
	// Its Roots hold for TDX too.
	SNP snp.Verifier
	// Collateral is a user's own for TDX, in place of that in the endorsements.
	Collateral *tdx.Collateral
	// Stored checks Intel's collateral as of its own date. It expires after 30 days, and the
	// ledger keeps that of a node's start. SNP.AllowExpired implies it.
	Stored bool
	// AllowOutOfDate accepts all firmware of TDX with the TCB status OutOfDate, for callers that only
	// ask what runs. GracePeriod accepts some. A Policy overrules both with its own grace period.
	// A period ends by Now, also if Stored is set.
	AllowOutOfDate bool
	GracePeriod    *tdx.GracePeriod
	// AzureV1 also accepts FormatAzureCVM. No node makes it, and its two values mean other things.
	AzureV1 bool
}

// Step is the result of one check.
type Step = snp.Step

// The steps that follow those of the evidence itself (snp.CheckReport and so on), in CCF's order.
const (
	CheckFormat        snp.Check = "format"
	CheckHostData      snp.Check = "host data"
	CheckUVM           snp.Check = "UVM endorsements"
	CheckMeasurement   snp.Check = "measurement"
	CheckTCB           snp.Check = "TCB version"
	CheckChips         snp.Check = "allowed chips"  // only if the policy lists some
	CheckPlatformFlags snp.Check = "platform flags" // only if the policy requires some, or one of TDX is wrong
	CheckReportData    snp.Check = "report data"
)

// Verify checks evidence with the zero Verifier.
func Verify(q Quote, want ReportData) (Claims, error) { return Verifier{}.Verify(q, want) }

// Verify checks evidence, that it satisfies the policy, and that it binds want. What it returns
// is true as far as the format can prove it; virtual evidence proves nothing.
func (v Verifier) Verify(q Quote, want ReportData) (Claims, error) {
	claims, steps := v.run(q, want)
	for _, s := range steps {
		if s.Err != nil {
			return Claims{}, s.Err
		}
	}
	return claims, nil
}

// Explain is like Verify and returns each check with its result. Without valid evidence the
// list ends with the check that failed; else it has all checks of the policy.
func (v Verifier) Explain(q Quote, want ReportData) []Step {
	_, steps := v.run(q, want)
	return steps
}

// Examine is Explain, and also returns the claims. They are zero if the evidence itself is invalid. Otherwise
// they are true, whatever the policy says of them.
func (v Verifier) Examine(q Quote, want ReportData) (Claims, []Step) { return v.run(q, want) }

// Judge does the checks that follow those of the evidence itself. data has the 64 bytes that the evidence binds.
// It believes the claims, so only a simulation calls it from outside.
func (v Verifier) Judge(q Quote, claims *Claims, data []byte, want ReportData) []Step {
	return append(v.judge(q, claims), Step{Check: CheckReportData, Detail: hex.EncodeToString(data), Err: v.checkReportData(data, want)})
}

func (v Verifier) run(q Quote, want ReportData) (claims Claims, steps []Step) {
	data := make([]byte, 64)
	switch {
	case q.Format == FormatVirtual:
		c, bound, err := parseVirtual(q.Evidence)
		steps = append(steps, Step{Check: CheckFormat, Detail: "virtual evidence: it proves nothing about the machine or the code", Err: err})
		claims = c
		copy(data, bound[:])
		copy(data[len(bound):], v.Nonce[:]) // it has no room for a nonce, and proves nothing with it
	case q.Format == FormatSNP:
		claims, data, steps = v.snp(q)
	case q.Format == FormatTDX:
		claims, data, steps = v.tdx(q)
	case q.Format == FormatAzureCVMv2, q.Format == FormatAzureCVM && v.AzureV1:
		claims, data, steps = v.azure(q)
	default:
		return claims, []Step{{Check: CheckFormat, Err: fmt.Errorf("%w: %.40q", ErrUnsupported, q.Format)}}
	}
	if steps[len(steps)-1].Err != nil {
		return claims, steps
	}
	steps = append(steps, v.Judge(q, &claims, data, want)...)
	return claims, steps
}

func (v Verifier) now() time.Time {
	if v.Now != nil {
		return v.Now()
	}
	return time.Now()
}

func (q *Quote) endorsedTCB() *string {
	if q.EndorsedTCB == "" {
		return nil
	}
	return &q.EndorsedTCB
}

// invalid reports whether the last step has failed, and then makes its error an ErrInvalid.
func invalid(steps []Step) bool {
	last := &steps[len(steps)-1]
	if last.Err != nil {
		last.Err = fmt.Errorf("%w: %w", ErrInvalid, last.Err)
	}
	return last.Err != nil
}

// snp verifies a report as such, and also returns its report data. So do the next two.
func (v Verifier) snp(q Quote) (Claims, []byte, []Step) {
	report, steps := v.SNP.Explain(q.Evidence, q.Endorsements, q.endorsedTCB(), v.now())
	if invalid(steps) {
		return Claims{}, nil, steps
	}
	c := Claims{Platform: PlatformSNP, Measurement: bytes.Clone(report.Bytes(snp.Measurement)), SNP: report}
	copy(c.HostData[:], report.Bytes(snp.HostData))
	return c, report.Bytes(snp.ReportData), steps
}

func (v Verifier) tdx(q Quote) (Claims, []byte, []Step) {
	verifier := tdx.Verifier{Roots: v.SNP.Roots, Collateral: v.Collateral, Stored: v.Stored || v.SNP.AllowExpired}
	verifier.AllowOutOfDate = v.AllowOutOfDate || v.GracePeriod != nil
	if v.Policy != nil {
		verifier.AllowOutOfDate = v.Policy.TDX.GracePeriod != nil
	}
	t, data, steps := verifier.Explain(q.Evidence, q.Endorsements, v.now())
	if invalid(steps) {
		return Claims{}, nil, steps
	}
	return Claims{Platform: PlatformTDX, Measurement: t.Measurement(), HostData: [32]byte(t.ConfigID[:]), TDX: t}, data[:], steps
}

func (v Verifier) azure(q Quote) (Claims, []byte, []Step) {
	verifier := azurecvm.Verifier{SNP: v.SNP, V1: q.Format == FormatAzureCVM}
	r, steps := verifier.Explain(q.Evidence, q.Endorsements, q.endorsedTCB(), v.now())
	if invalid(steps) {
		return Claims{}, nil, steps
	}
	return Claims{Platform: PlatformAzureCVM, Measurement: r.Measurement, HostData: r.HostData, SNP: r.Report, Azure: r.Claims}, r.ReportData[:], steps
}

// judge checks verified claims against the policy, and adds who endorsed the utility VM.
func (v Verifier) judge(q Quote, c *Claims) (steps []Step) {
	step := func(check snp.Check, detail string, err error) {
		steps = append(steps, Step{Check: check, Detail: detail, Err: err})
	}
	if v.Policy != nil {
		step(CheckHostData, hex.EncodeToString(c.HostData[:]), v.Policy.checkHostData(c))
	} else {
		steps = append(steps, Step{Check: CheckHostData, Skipped: true, Detail: hex.EncodeToString(c.HostData[:])})
	}
	measurement := hex.EncodeToString(c.Measurement)
	if c.Platform == PlatformVirtual {
		measurement = string(c.Measurement)
	}
	switch {
	case c.Platform == PlatformSNP && len(q.UVMEndorsements) > 0:
		u, err := v.uvm(q.UVMEndorsements, c.Measurement)
		if err != nil && v.Policy != nil && v.Policy.checkMeasurement(c) == nil {
			// The same guest would pass without the file. CCF refuses it.
			step(CheckMeasurement, measurement, nil)
			break
		}
		if err != nil {
			err = fmt.Errorf("%w: %w", ErrUVM, err)
		} else {
			c.UVM = &u
		}
		step(CheckUVM, fmt.Sprintf("feed %.60s, security version %.20s of %.160s, for measurement %s", u.Feed, u.SVN, u.DID, measurement), err)
	case v.Policy != nil:
		step(CheckMeasurement, measurement, v.Policy.checkMeasurement(c))
	default:
		steps = append(steps, Step{Check: CheckMeasurement, Skipped: true, Detail: measurement})
	}
	switch {
	case c.TDX != nil && v.Policy != nil:
		step(CheckTCB, ratingOf(c.TDX), v.Policy.TDX.checkTCB(c.TDX, v.now()))
		if !c.TDX.SEPTVEDisabled {
			step(CheckPlatformFlags, "SEPT_VE_DISABLE", fmt.Errorf("%w: SEPT_VE_DISABLE is off, so the host can raise exceptions in the guest's kernel: start the guest with it", ErrPlatformFlags))
		}
	case c.TDX != nil && c.TDX.TCBDate != "" && !v.AllowOutOfDate:
		step(CheckTCB, ratingOf(c.TDX), checkGrace(v.GracePeriod, c.TDX, v.now()))
	case c.SNP == nil:
	case v.Policy != nil:
		step(CheckTCB, c.SNP.LowestTCB().String(), v.Policy.checkTCB(c.SNP))
		if len(v.Policy.SNP.Chips) > 0 {
			step(CheckChips, c.SNP.Chip(), v.Policy.checkChip(c.SNP))
		}
		if flags := v.Policy.SNP.PlatformFlags; len(flags) > 0 {
			step(CheckPlatformFlags, strings.Join(slices.Sorted(maps.Keys(flags)), ", "), v.Policy.checkPlatformFlags(c.SNP))
		}
	default:
		steps = append(steps, Step{Check: CheckTCB, Skipped: true, Detail: c.SNP.LowestTCB().String()})
	}
	return steps
}

func ratingOf(t *TDX) string {
	if t.TCBDate != "" {
		return "out of date by Intel's collateral, with the TCB date " + t.TCBDate
	}
	return "up to date by Intel's collateral"
}

func (v Verifier) uvm(message, measurement []byte) (snp.UVM, error) {
	if v.Policy == nil {
		return snp.VerifyUVM(message, measurement)
	}
	return snp.VerifyUVMBy(message, measurement, v.Policy.uvmRoots())
}

func (v Verifier) checkReportData(data []byte, want ReportData) error {
	switch {
	case subtle.ConstantTimeCompare(data[:len(want)], want[:]) != 1:
		return fmt.Errorf("%w: another key's hash, %x", ErrReportData, data[:len(want)])
	case subtle.ConstantTimeCompare(data[len(want):], v.Nonce[:]) != 1:
		return fmt.Errorf("%w: another nonce, %x", ErrReportData, data[len(want):])
	}
	return nil
}
