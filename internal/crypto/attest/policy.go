package attest

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
)

// Policy says which code may run and on which firmware. Its JSON is the response of
// GET /gov/service/join-policy.
type Policy struct {
	SNP     SNPPolicy  `json:"snp"`
	Virtual CodePolicy `json:"virtual"`
	// NodeJoinPolicy is the script that can admit more host data, or "". A Verifier does not run it.
	NodeJoinPolicy string `json:"nodeJoinPolicy,omitempty"`
	// CCF has neither TDX nor AzureCVM. The TCB versions, chips and flags of SNP hold for AzureCVM too.
	TDX      TDXPolicy  `json:"tdx,omitzero"`
	AzureCVM CodePolicy `json:"azureCvm,omitzero"`
}

// TDXPolicy has the rows of the tables public:ccf.gov.synod.tdx_*.
type TDXPolicy struct {
	CodePolicy
	// MinimumEvaluation is the lowest tcbEvaluationDataNumber of Intel's collateral. The host chooses
	// the collateral and the clock, and old collateral has old firmware as up to date.
	MinimumEvaluation uint32 `json:"minimumTcbEvaluationDataNumber,omitempty"`
	// GracePeriod accepts firmware that is out of date; nil accepts none. MinimumEvaluation holds for it too.
	GracePeriod *tdx.GracePeriod `json:"gracePeriod,omitempty"`
}

// SNPPolicy has the rows of the tables public:ccf.gov.nodes.snp.* and public:ccf.gov.synod.snp_*.
type SNPPolicy struct {
	// HostData is by digest, 64 hex digits; the value is the security policy's text, or "".
	HostData map[string]string `json:"hostData"`
	// Measurements are those accepted without endorsements of a utility VM, 96 hex digits each.
	Measurements []string `json:"measurements"`
	// TCBVersions are by CPUID, 8 hex digits.
	TCBVersions map[string]snp.MinimumTCB `json:"tcbVersions"`
	// UVMEndorsements are by DID and feed.
	UVMEndorsements map[string]map[string]UVMMinimum `json:"uvmEndorsements"`
	// Chips are the only ones accepted, as snp.Report.Chip has them. Without any, all are. CCF does
	// not have this and the next field.
	Chips []string `json:"chipIds,omitempty"`
	// PlatformFlags has the values that flags must have, by the names in snp.PlatformFlags.
	PlatformFlags map[string]bool `json:"platformFlags,omitempty"`
}

// UVMMinimum has the lowest security version of a feed, in decimal.
type UVMMinimum struct {
	SVN string `json:"svn"`
}

// CodePolicy has the code that may run on one platform. For virtual nodes, these are the rows of
// the tables public:ccf.gov.nodes.virtual.*.
type CodePolicy struct {
	HostData     []string `json:"hostData"`     // 64 hex digits each
	Measurements []string `json:"measurements"` // 96 hex digits each; for virtual nodes, texts
}

func (p *Policy) checkHostData(c *Claims) error {
	digest := hex.EncodeToString(c.HostData[:])
	var known bool
	switch c.Platform {
	case PlatformSNP:
		_, known = p.SNP.HostData[digest]
	case PlatformVirtual:
		known = slices.Contains(p.Virtual.HostData, digest)
	case PlatformTDX:
		if c.TDX.ConfigID != [48]byte(append(c.HostData[:], make([]byte, 16)...)) {
			return fmt.Errorf("%w: MRCONFIGID %x is not a SHA-256 digest with zeros after it", ErrHostData, c.TDX.ConfigID)
		}
		known = slices.Contains(p.TDX.HostData, digest)
	case PlatformAzureCVM:
		known = slices.Contains(p.AzureCVM.HostData, digest)
	}
	if !known {
		return fmt.Errorf("%w: %s", ErrHostData, digest)
	}
	return nil
}

func (p *Policy) checkMeasurement(c *Claims) error {
	text := hex.EncodeToString(c.Measurement)
	var known []string
	switch c.Platform {
	case PlatformSNP:
		known = p.SNP.Measurements
	case PlatformVirtual:
		text, known = string(c.Measurement), p.Virtual.Measurements
	case PlatformTDX:
		known = p.TDX.Measurements
	case PlatformAzureCVM:
		known = p.AzureCVM.Measurements
	}
	if !slices.Contains(known, text) {
		return fmt.Errorf("%w: %.96s", ErrMeasurement, text)
	}
	return nil
}

func (p *Policy) checkTCB(r *snp.Report) error {
	row, known := p.SNP.TCBVersions[r.CPUID()]
	if !known {
		return fmt.Errorf("%w: the policy has no minimum TCB version for CPUID %s", ErrTCB, r.CPUID())
	}
	if err := row.Check(r); err != nil {
		return fmt.Errorf("%w: %w", ErrTCB, err)
	}
	return nil
}

func (p *TDXPolicy) checkTCB(t *TDX, now time.Time) error {
	switch {
	case !t.HasCollateral():
		return fmt.Errorf("%w: no collateral for this CPU, so its firmware version is unknown", ErrTCB)
	case t.Evaluation < p.MinimumEvaluation:
		return fmt.Errorf("%w: Intel's collateral has the TCB evaluation data number %d, the policy's minimum is %d: give the node newer collateral", ErrTCB, t.Evaluation, p.MinimumEvaluation)
	case t.UpToDate:
		return nil
	}
	return checkGrace(p.GracePeriod, t, now)
}

// checkGrace judges firmware that is out of date.
func checkGrace(g *tdx.GracePeriod, t *TDX, now time.Time) error {
	err := g.Admits(t, now)
	if err != nil {
		return fmt.Errorf("%w: the firmware has %w, and %w", ErrTCB, tdx.ErrOutOfDate, err)
	}
	return nil
}

func (p *Policy) checkChip(r *snp.Report) error {
	switch chip := r.Chip(); {
	case chip == "":
		return fmt.Errorf("%w: a provider's key (VLEK) signed the report, so it identifies no chip", ErrChip)
	case !slices.Contains(p.SNP.Chips, chip):
		return fmt.Errorf("%w: %s", ErrChip, chip)
	}
	return nil
}

func (p *Policy) checkPlatformFlags(r *snp.Report) error {
	for _, name := range slices.Sorted(maps.Keys(p.SNP.PlatformFlags)) {
		switch got, known := r.PlatformFlag(name); {
		case !known:
			return fmt.Errorf("%w: the policy requires %.60q, which this binary does not know", ErrPlatformFlags, name)
		case got != p.SNP.PlatformFlags[name]:
			return fmt.Errorf("%w: %s is %v, the policy requires %v: change the host's settings, or use another machine", ErrPlatformFlags, name, got, !got)
		}
	}
	return nil
}

// uvmRoots returns the rows of endorsers. A version that is not a number trusts nobody.
func (p *Policy) uvmRoots() []snp.UVMRoot {
	var roots []snp.UVMRoot
	for did, feeds := range p.SNP.UVMEndorsements {
		for feed, minimum := range feeds {
			if svn, err := strconv.ParseUint(minimum.SVN, 10, 64); err == nil {
				roots = append(roots, snp.UVMRoot{DID: did, Feed: feed, SVN: svn})
			}
		}
	}
	return roots
}
