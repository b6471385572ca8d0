package unittest

import (
	"time"

	"synod/app"
	"synod/internal/script/attestation"
	"synod/internal/script/attestation/unsigned"
)

// VerifyEvidence accepts simulated evidence, besides that of real hardware.
func (feedNode) VerifyEvidence(e app.Evidence, reportData, policy []byte, now time.Time) (app.Attested, error) {
	return attestation.Verifier{Simulation: unsigned.Examine}.VerifyEvidence(e, reportData, policy, now)
}
