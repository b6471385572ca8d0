package tdx

import (
	"fmt"
	"time"

	"synod/internal/base/expiry"
)

// collateralNotice is the last third of the collateral's 30 days. A node renews it daily, so it gets so old only if that fails.
const collateralNotice = 10 * expiry.Day

// Rating is what one of Intel's evaluations says about a machine. Without TCBDate and Rejected,
// the machine is up to date.
type Rating struct {
	// Evaluation is the tcbEvaluationDataNumber. It is 0 if the machine is rejected.
	Evaluation uint32 `json:"evaluation"`
	// TCBDate is that of firmware that is out of date.
	TCBDate string `json:"tcb_date,omitempty"`
	// Rejected is set if no grace period can accept the machine, for example because it is revoked.
	Rejected bool `json:"rejected,omitempty"`
}

// Outlook has Intel's ratings of a node's machine. It is only for warnings: the host can withhold
// collateral. A rating is nil if the node could not get it.
type Outlook struct {
	// Present is by the collateral in the node's fresh evidence.
	Present *Rating `json:"present,omitempty"`
	// Early is by the collateral that Intel publishes ahead of the standard one (update=early).
	Early *Rating `json:"early,omitempty"`
	// Expires is the end of the node's collateral, or zero if it is not known.
	Expires time.Time `json:"expires,omitzero"`
}

// Warnings say why nodes cannot join on this machine, now or after Intel's next update, and that the
// grace period or the collateral ends. grace is that of the service, and may be nil.
func (o *Outlook) Warnings(grace *GracePeriod, now time.Time) []string {
	var warnings []string
	present, early := o.Present.problem(grace, now), o.Early.problem(grace, now)
	switch {
	case present != "":
		warnings = append(warnings, "Intel's collateral "+present)
	case early != "":
		warnings = append(warnings, "Intel's next TCB update "+early)
	}
	ending := grace.Warning(now)
	if ending != "" {
		warnings = append(warnings, ending)
	}
	if !o.Expires.IsZero() && o.Expires.Sub(now) <= collateralNotice {
		warnings = append(warnings, "the node's copy of Intel's collateral "+expiry.Phrase(o.Expires, now)+", and without it the node gives no fresh evidence: "+
			"let it reach a server in attestation.tdx_collateral_servers, or replace the file of attestation.tdx_collateral_file")
	}
	return warnings
}

func (r *Rating) problem(grace *GracePeriod, now time.Time) string {
	switch {
	case r == nil:
		return ""
	case r.Rejected:
		return "rejects the node's machine, and no grace period can accept it: update the host, or move the node"
	case r.TCBDate == "" || grace.Check(r.TCBDate, now) == nil:
		return ""
	}
	return fmt.Sprintf("(evaluation %d) has the node's firmware as out of date, which keeps new nodes from joining there: "+
		"update the host, or pass set_tdx_grace_period with the tcb_date %.10s", r.Evaluation, r.TCBDate)
}
