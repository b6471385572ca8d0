package founding

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/identity"
	"synod/internal/store/tables"
)

// RecordMax is the maximum length of each list in a Record.
const RecordMax = 1000

// Record is what a node on hardware knows about all nodes that have had the service's key. It only
// grows. It has each value once, so a restart with the same code adds at most a chip.
//
// A node gets the record with the key, signed by the giver, and adds the giver's code, which it has
// verified itself. So if all recorded code is honest, the record leads back to the node that made
// the key: the last dishonest giver would be in it.
type Record struct {
	// Ceiling is that of the statement that first named the key.
	Ceiling bool `json:"ceiling"`
	// Sealing is set if members have ever allowed sealing. The host can then resume with an old record.
	Sealing bool `json:"sealing"`
	// Virtual is set if a node without valid hardware evidence was trusted.
	Virtual bool `json:"virtual"`
	// Incomplete is set if a node that keeps no record has had the key, if a resume may have
	// missed a constitution, or if a list but Chips is full.
	Incomplete bool `json:"incomplete"`

	Code     []Code     `json:"code"`
	Firmware []Firmware `json:"firmware"`
	Chips    []string   `json:"chips"` // of AMD; a full list may lack some
	// Constitutions has the digests of all that were in force. Like code, they decide who gets a secret.
	Constitutions []string `json:"constitutions"`
}

// Code is a binary on one platform, with the endorser of its utility VM if it has one.
type Code struct {
	Platform    attest.Platform `json:"platform,omitempty"` // "" is SEV-SNP
	HostData    string          `json:"host_data"`
	Measurement string          `json:"measurement"`
	DID         string          `json:"did,omitempty"`
	Feed        string          `json:"feed,omitempty"`
	SVN         string          `json:"svn,omitempty"`
}

// Firmware is the version and the settings of a machine. On Intel TDX, it has only the fields from Platform on.
type Firmware struct {
	CPUID string `json:"cpuid"`
	TCB   string `json:"tcb"`            // the lowest in the report, in hexadecimal
	Flags string `json:"platform_flags"` // those that are set, with spaces between them

	Platform attest.Platform `json:"platform,omitempty"` // "" is SEV-SNP, also in Azure's confidential VMs
	// Evaluation is the tcbEvaluationDataNumber of the collateral by which the firmware was up to date. It is 0
	// if it was out of date, and if no policy accepts the machine: without collateral, or without SEPT_VE_DISABLE.
	Evaluation uint32 `json:"tcb_evaluation,omitempty"`
	// OutOfDateEvaluation and TCBDate are for firmware that was out of date. Evaluation cannot
	// have that number, because it proves that the firmware was up to date.
	OutOfDateEvaluation uint32 `json:"out_of_date_evaluation,omitempty"`
	TCBDate             string `json:"tcb_date,omitempty"`
}

// FirmwareOfTDX returns the firmware in a verified quote.
func FirmwareOfTDX(t *attest.TDX) Firmware {
	if !t.HasCollateral() || !t.SEPTVEDisabled {
		return Firmware{Platform: attest.PlatformTDX}
	}
	if !t.UpToDate {
		return Firmware{Platform: attest.PlatformTDX, OutOfDateEvaluation: t.Evaluation, TCBDate: t.TCBDate}
	}
	return Firmware{Platform: attest.PlatformTDX, Evaluation: t.Evaluation}
}

// FirmwareOf returns the firmware in a verified report.
func FirmwareOf(r *snp.Report) Firmware {
	set := slices.DeleteFunc(snp.PlatformFlags(), func(name string) bool {
		is, _ := r.PlatformFlag(name)
		return !is
	})
	return Firmware{CPUID: r.CPUID(), TCB: r.LowestTCB().String(), Flags: strings.Join(append(set, r.Mitigations()...), " ")}
}

// Add adds what another record has.
func (r *Record) Add(other Record) {
	r.Code, r.Firmware, r.Chips = union(r.Code, other.Code), union(r.Firmware, other.Firmware), union(r.Chips, other.Chips)
	r.Ceiling, r.Sealing, r.Virtual = r.Ceiling || other.Ceiling, r.Sealing || other.Sealing, r.Virtual || other.Virtual
	r.Constitutions = union(r.Constitutions, other.Constitutions)
	r.Incomplete = r.Incomplete || other.Incomplete || max(len(r.Code), len(r.Firmware), len(r.Constitutions)) == RecordMax
}

func union[T comparable](list, more []T) []T {
	for _, v := range more {
		if len(list) < RecordMax && !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}

// SignedRecord is a Record with the signature of a node's key. It is the response to GET /node/key_holders.
type SignedRecord struct {
	Record    tables.Bytes `json:"record"` // JSON
	Signature tables.Bytes `json:"signature"`
}

// Purpose separates the signatures of records from each other, and from all others of a node's key.
type Purpose string

// The purposes.
const (
	ForNode   Purpose = "synod key holders, for the node\x00"  // followed by the ID of the node that gets the key
	ForCaller Purpose = "synod key holders, for the nonce\x00" // followed by a caller's nonce
)

// Digest returns what a node signs. serviceKey is the digest of the service's key, in hexadecimal.
func (p Purpose) Digest(to []byte, serviceKey string, record []byte) [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%s%x\x00%s\x00%s", p, to, serviceKey, record))
}

// Open returns the record if the node with this public key has signed it.
func (s *SignedRecord) Open(node any, p Purpose, to []byte, serviceKey string) (r Record, err error) {
	if !identity.VerifyDigest(node, p.Digest(to, serviceKey, s.Record), s.Signature) {
		return r, errors.New("the node has not signed it for this request and this service's key")
	}
	err = json.Unmarshal(s.Record, &r)
	return r, err
}
