package tables

import (
	"encoding/json"

	"synod"
)

// ServiceStatus is the status of a service (CCF: include/ccf/service/tables/service.h).
type ServiceStatus string

// The statuses of a service.
const (
	ServiceOpening                  ServiceStatus = "Opening"
	ServiceOpen                     ServiceStatus = "Open"
	ServiceWaitingForRecoveryShares ServiceStatus = "WaitingForRecoveryShares"
	ServiceRecovering               ServiceStatus = "Recovering"
)

// ServiceInfo is the row of Service
// (CCF: include/ccf/service/tables/service.h).
type ServiceInfo struct {
	Cert                           string          `json:"cert"` // PEM
	CurrentServiceCreateTxID       *synod.TxID     `json:"current_service_create_txid,omitempty"`
	PreviousServiceIdentityVersion *uint64         `json:"previous_service_identity_version,omitempty"` // seqno; only after a recovery
	RecoveryCount                  *uint64         `json:"recovery_count,omitempty"`                    // recoveries so far
	ServiceData                    json.RawMessage `json:"service_data,omitempty"`
	Status                         ServiceStatus   `json:"status"`
}

// UnmarshalJSON reads the row. A null service_data counts as absent.
func (s *ServiceInfo) UnmarshalJSON(b []byte) error {
	type plain ServiceInfo
	var p plain
	if err := json.Unmarshal(b, &p); err != nil {
		return err
	}
	p.ServiceData = dropNull(p.ServiceData)
	*s = ServiceInfo(p)
	return nil
}

// The defaults for fields that ServiceConfig does not have (CCF:
// src/service/tables/config.h).
const (
	DefaultNodeCertDays          = 365
	DefaultServiceCertDays       = 365
	DefaultRecentProposalsWindow = 100
)

// ServiceConfig is the row of ServiceConfiguration
// (CCF: src/service/tables/config.h). Days are whole days of 24 h.
type ServiceConfig struct {
	Consensus                             string  `json:"consensus,omitempty"`                                 // always CFT
	MaximumNodeCertificateValidityDays    *uint64 `json:"maximum_node_certificate_validity_days,omitempty"`    // 365 if absent
	MaximumServiceCertificateValidityDays *uint64 `json:"maximum_service_certificate_validity_days,omitempty"` // 365 if absent
	RecentCOSEProposalsWindowSize         *uint64 `json:"recent_cose_proposals_window_size,omitempty"`         // proposals kept to detect replays, 100 if absent
	ReconfigurationType                   string  `json:"reconfiguration_type,omitempty"`
	RecoveryThreshold                     uint64  `json:"recovery_threshold"` // recovery shares needed
}

// SignatureRecord is the row of Signatures
// (CCF: src/service/tables/signatures.h, node_signature.h).
type SignatureRecord struct {
	Cert        string       `json:"cert,omitempty"` // PEM, service-endorsed certificate of the signing node
	CommitSeqno uint64       `json:"commit_seqno"`   // always 0
	CommitView  uint64       `json:"commit_view"`    // always 0
	HashedNonce string       `json:"hashed_nonce"`   // 64 zeros
	Node        synod.NodeID `json:"node"`
	Root        string       `json:"root"` // hex Merkle root over the entries before this one
	Seqno       synod.SeqNo  `json:"seqno"`
	Sig         Bytes        `json:"sig"` // ECDSA signature of the root, DER
	View        synod.View   `json:"view"`
}

// SnapshotEvidence is the row of Snapshots
// (CCF: src/service/tables/snapshot_evidence.h).
type SnapshotEvidence struct {
	Hash    string      `json:"hash"`    // hex SHA-256 of the snapshot
	Version synod.SeqNo `json:"version"` // seqno of the snapshot
}

// COSEEndorsement is the row of ServiceEndorsement
// (CCF: src/service/tables/previous_service_identity.h). End and
// PreviousVersion are absent when a service endorses itself.
type COSEEndorsement struct {
	Endorsement           Bytes       `json:"endorsement"` // COSE_Sign1
	EndorsementEpochBegin synod.TxID  `json:"endorsement_epoch_begin"`
	EndorsementEpochEnd   *synod.TxID `json:"endorsement_epoch_end,omitempty"`
	EndorsingKey          Bytes       `json:"endorsing_key"` // DER SPKI
	PreviousVersion       *uint64     `json:"previous_version,omitempty"`
}

// RecoveryType is the row of LastRecoveryType
// (CCF: src/service/tables/recovery_type.h).
type RecoveryType string

// The recovery types.
const (
	RecoveryNone           RecoveryType = "None"
	RecoveryByShares       RecoveryType = "RECOVERY_SHARES"
	RecoveryLocalUnsealing RecoveryType = "LOCAL_UNSEALING"
)

// RecoveryReport is the row of Recovery.
type RecoveryReport struct {
	After      synod.TxID  `json:"after"`             // last signature of the previous service
	DroppedTo  synod.SeqNo `json:"dropped_to"`        // last entry that the recovered files claimed to hold; the seqno of after if none was dropped
	ReadableTo synod.SeqNo `json:"readable_to"`       // last of these entries that could be read
	Resumed    bool        `json:"resumed,omitempty"` // the service kept its key, unsealed by a node without recovery shares
}

// Founding is a row of Foundings.
type Founding struct {
	Statement Bytes     `json:"statement"` // JSON; see docs/reference/formats/founding.md
	Evidence  QuoteInfo `json:"evidence"`  // of the first node, over the statement's digest
	// ServiceKey (DER) is the key that a recovery has made, and has signed the statement. Rows up to 0.6.0 lack both.
	ServiceKey Bytes `json:"service_key,omitempty"`
	Signature  Bytes `json:"signature,omitempty"`
}

// ShareChoice is the row of BoundShares.
type ShareChoice struct {
	Bound bool `json:"bound"` // CCF's tools cannot decrypt the shares
}

// SignatureChoice is the row of LedgerSignatures.
type SignatureChoice struct {
	COSEOnly bool `json:"cose_only"` // only the service signs
}

// SealedResumePolicy is the row of SealedResume.
type SealedResumePolicy struct {
	Allowed bool `json:"allowed"`
}
