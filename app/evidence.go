package app

import (
	"errors"
	"time"
)

// The formats of Evidence.
const (
	EvidenceSNP = "SNP" // a report of AMD SEV-SNP
	EvidenceTDX = "TDX" // a quote of Intel TDX
	// EvidenceSimulated is the JSON of a machine that does not exist. Only tests and the sandbox accept it.
	EvidenceSimulated = "Simulated"
)

// Evidence is what a confidential machine sends to prove which code it runs.
type Evidence struct {
	Format string
	Report []byte
	// Endorsements are the certificates VCEK, ASK and ARK in PEM, or Intel's collateral as nodes present it.
	Endorsements []byte
	// UVMEndorsements are only for containers whose utility VM an endorser has signed.
	UVMEndorsements []byte
}

// Attested is what the maker of a CPU has signed about a machine. The texts are hexadecimal, except for the platform.
type Attested struct {
	Platform    string `json:"platform"` // SNP or TDX
	Measurement string `json:"measurement"`
	HostData    string `json:"hostData"`
	// CPUID, Chip and TCB are for SEV-SNP. TCB is the highest minimum that the firmware meets.
	CPUID string `json:"cpuid,omitempty"`
	Chip  string `json:"chip,omitempty"`
	TCB   string `json:"tcb,omitempty"`
	// Evaluation is for TDX: the tcbEvaluationDataNumber of Intel's collateral.
	Evaluation uint32 `json:"evaluation,omitempty"`
}

// EvidenceError is the refusal of Evidence.
type EvidenceError struct {
	Check  string // the first check that has failed, such as "measurement"
	Reason string // with the value that was found
	// Found is what runs, if the evidence is genuine but not accepted. Otherwise it is nil.
	Found *Attested
}

func (e *EvidenceError) Error() string {
	return "the check " + `"` + e.Check + `" has failed: ` + e.Reason
}

// evidenceVerifier is not part of Node, because programs have their own implementations of that.
type evidenceVerifier interface {
	VerifyEvidence(e Evidence, reportData, policy []byte, now time.Time) (Attested, error)
}

// VerifyEvidence checks that evidence comes from a confidential machine, that its code and firmware are in policy, and that it
// binds reportData. That has 32 or 64 bytes, and zeros follow it. policy is JSON with the parts "snp" and "tdx" of a join policy.
//
// A refusal is an *EvidenceError. Any other error means that an argument is wrong.
func (c *Context) VerifyEvidence(e Evidence, reportData, policy []byte) (Attested, error) {
	verifier, ok := c.node.(evidenceVerifier)
	if !ok {
		return Attested{}, errors.New("only a node can verify evidence, and this context has none")
	}
	return verifier.VerifyEvidence(e, reportData, policy, c.Now())
}
