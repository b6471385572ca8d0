package tdx

import (
	"crypto/sha512"
	"fmt"
	"strings"
	"time"

	"synod/internal/crypto/attest/snp"
)

// Claims has the facts in a verified quote.
type Claims struct {
	MRTD     [48]byte    // the initial memory: the guest's firmware
	RTMR     [4][48]byte // extended at run time: settings, kernel, command line, application
	ConfigID [48]byte    // MRCONFIGID, which the host sets at the start
	// Family is the CPU's FMSPC, in hex.
	Family string
	// SEPTVEDisabled is the attribute SEPT_VE_DISABLE. Without it, the host can raise an
	// exception in the guest's kernel at any access to memory.
	SEPTVEDisabled bool
	// UpToDate is set if Intel's collateral has this firmware as up to date. It is false if there
	// was no collateral, and if TCBDate is set. Quotes with any other status do not verify.
	UpToDate bool
	// TCBDate is set only for firmware with the status OutOfDate, which needs Verifier.AllowOutOfDate.
	// It is the oldest tcbDate, as a day, of the parts with that status: CPU, TDX module, quoting enclave.
	TCBDate string
	// Evaluation is the collateral's tcbEvaluationDataNumber. Intel raises it when it changes
	// what is up to date.
	Evaluation uint32
	// Issued is the date of the collateral's newest part, and Expires is when its first part ends.
	Issued, Expires time.Time
}

// HasCollateral reports whether Intel's collateral has rated the firmware.
func (c *Claims) HasCollateral() bool { return c.UpToDate || c.TCBDate != "" }

// Measurement returns the SHA-384 of MRTD and the four RTMRs, in this order.
func (c *Claims) Measurement() []byte {
	h := sha512.New384()
	h.Write(c.MRTD[:])
	for _, r := range c.RTMR {
		h.Write(r[:])
	}
	return h.Sum(nil)
}

// Verifier verifies quotes. The zero value trusts Intel's root, and wants current collateral.
type Verifier struct {
	// Roots are for simulated machines in tests; nil elsewhere.
	Roots snp.Roots
	// Collateral is a user's own. It replaces the endorsements of all quotes, also of those of
	// another family, which then have none.
	Collateral *Collateral
	// Stored checks a quote as of the date of its newest part, in place of the present.
	Stored bool
	// AllowOutOfDate also verifies firmware with the status OutOfDate. The caller judges Claims.TCBDate.
	AllowOutOfDate bool
}

// Explain checks a quote with its endorsements, which are encoded collateral or empty. The steps
// end with the first that fails. If none does, it also returns the claims and the report data.
func (v Verifier) Explain(evidence, endorsements []byte, now time.Time) (_ *Claims, data [64]byte, steps []snp.Step) {
	step := func(c snp.Check, detail string, err error) bool {
		steps = append(steps, snp.Step{Check: c, Detail: detail, Err: err})
		return err == nil
	}
	q, err := parseQuote(evidence)
	if err != nil {
		step(snp.CheckReport, "", err)
		return nil, data, steps
	}
	step(snp.CheckReport, fmt.Sprintf("TDX quote, version %d", q.version), nil)
	collateral := v.Collateral
	if collateral == nil && len(endorsements) > 0 {
		if collateral, err = ParseCollateral(endorsements); err != nil {
			step(snp.CheckChip, "", err)
			return nil, data, steps
		}
	}
	certs, err := parseChain(q.chain)
	if err == nil {
		now = v.timeFor(certs, collateral, now)
		err = certs.check(v.Roots, now)
	}
	if err == nil {
		err = q.checkSignatures(certs.pck)
	}
	if !step(snp.CheckSignature, "signature, and its chain to Intel's root", err) ||
		!step(snp.CheckGuest, "debugging and migration off, Intel's TDX module", q.body.check()) {
		return nil, data, steps
	}
	claims := &Claims{MRTD: q.body.mrtd(), ConfigID: q.body.configID(), SEPTVEDisabled: q.body.attributes()&attributesNoVE != 0}
	for i := range claims.RTMR {
		claims.RTMR[i] = q.body.rtmr(i)
	}
	last := v.checkChip(q, certs, collateral, now, claims)
	if steps = append(steps, last); last.Err != nil {
		return nil, data, steps
	}
	return claims, q.body.reportData(), steps
}

// timeFor returns the time at which all parts must be valid.
func (v Verifier) timeFor(certs chain, c *Collateral, now time.Time) time.Time {
	if !v.Stored {
		return now
	}
	at := later(certs.pck.NotBefore, later(certs.issuer.NotBefore, certs.root.NotBefore))
	if c != nil {
		at = later(at, c.Issued())
	}
	return at
}

// checkChip compares a quote whose signatures are verified with the collateral, and adds the
// result to the claims.
func (v Verifier) checkChip(q *quote, certs chain, c *Collateral, at time.Time, claims *Claims) snp.Step {
	cpu, err := cpuOf(certs.pck)
	if err != nil {
		return snp.Step{Check: snp.CheckChip, Err: err}
	}
	claims.Family = cpu.family
	if v.Collateral != nil && c.family() != cpu.family {
		if c.hasLists() { // a list that nobody reads might name this CPU
			return snp.Step{Check: snp.CheckRevocation, Err: fmt.Errorf("the revocation lists cannot be checked without Intel's tcbInfo and enclaveIdentity for family %s", cpu.family)}
		}
		c = nil
	}
	if c == nil {
		if err := q.enclave.checkKnown(); err != nil {
			return snp.Step{Check: snp.CheckChip, Err: err}
		}
		return snp.Step{
			Check: snp.CheckChip, Skipped: true,
			Detail: "signature and chain only: no collateral for family " + cpu.family + ", so firmware version and revocation are unknown",
		}
	}
	// A node's clock is the host's, and revocation lists have no evaluation number. So none may have
	// ended before the newest part began.
	if v.Collateral == nil {
		at = later(at, c.Issued())
	}
	old := &outdated{allowed: v.AllowOutOfDate}
	intel, err := c.verify(certs, at)
	if err == nil {
		err = intel.info.check(cpu, q.body, old)
	}
	if err == nil {
		err = intel.identity.check(q.enclave, old)
	}
	if err != nil {
		return snp.Step{Check: snp.CheckChip, Err: err}
	}
	claims.UpToDate, claims.Issued, claims.Expires = len(old.parts) == 0, c.Issued(), intel.expires
	claims.Evaluation = min(intel.info.Evaluation, intel.identity.Evaluation)
	detail := fmt.Sprintf("by Intel's collateral for family %s, evaluation %d of %s", cpu.family, claims.Evaluation, day(intel.info.Issued))
	if !c.hasLists() {
		detail += ", which has no revocation lists"
	}
	if claims.UpToDate {
		return snp.Step{Check: snp.CheckChip, Detail: "up to date " + detail}
	}
	claims.TCBDate = day(old.oldest)
	detail = "out of date " + detail + ": " + strings.Join(old.parts, "; ")
	return snp.Step{Check: snp.CheckChip, Detail: detail}
}
