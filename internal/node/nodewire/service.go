package nodewire

import (
	"encoding/json"
	"time"

	"synod"
	"synod/internal/store/tables"
)

// Network is the response to GET /node/network.
type Network struct {
	CurrentServiceCreateTxID *synod.TxID          `json:"current_service_create_txid"`
	CurrentView              synod.View           `json:"current_view"`
	PrimaryID                PrimaryID            `json:"primary_id"`
	RecoveryCount            *uint64              `json:"recovery_count"`
	ServiceCertificate       string               `json:"service_certificate"`
	ServiceData              json.RawMessage      `json:"service_data"`
	ServiceStatus            tables.ServiceStatus `json:"service_status"`
}

// ServiceConfiguration is the response to GET /node/service/configuration.
type ServiceConfiguration tables.ServiceConfig

// PreviousIdentity is the response to GET /node/service/previous_identity.
type PreviousIdentity struct {
	PreviousServiceIdentity string `json:"previous_service_identity"` // PEM
	// SnapshotIdentity is set if this node began from a snapshot of a service before the previous one. It is PEM.
	SnapshotIdentity string `json:"snapshot_identity,omitempty"`
}

// LastingRoot is the response to GET /node/service/root. Both certificates are PEM.
type LastingRoot struct {
	RootCertificate    string `json:"root_certificate"`
	ServiceCertificate string `json:"service_certificate"` // signed by the root
}

// Recovery is the response to GET /node/recovery. client.Recovery explains its fields to users.
type Recovery struct {
	DroppedTo           synod.SeqNo             `json:"dropped_to"`
	LastRecoveredSeqno  *synod.SeqNo            `json:"last_recovered_seqno,omitempty"` // only while the node reads the private ledger
	Members             map[synod.MemberID]bool `json:"members"`                        // holders of a share; true once it is submitted
	NodeState           string                  `json:"node_state"`
	ReadableTo          synod.SeqNo             `json:"readable_to"`
	RecoveredAfter      synod.TxID              `json:"recovered_after"`
	RecoveryCount       *uint64                 `json:"recovery_count"`
	RecoveryTargetSeqno *synod.SeqNo            `json:"recovery_target_seqno,omitempty"` // only with LastRecoveredSeqno
	RecoveryThreshold   uint64                  `json:"recovery_threshold"`
	ResumeNodes         *int                    `json:"resume_nodes,omitempty"` // these three only while a sealed resume waits for nodes
	ResumeUntil         *time.Time              `json:"resume_until,omitempty"`
	ResumeWaitsFor      *int                    `json:"resume_waits_for,omitempty"`
	Resumed             bool                    `json:"resumed"`
	ServiceStatus       tables.ServiceStatus    `json:"service_status"`
}

// Sealing is the response to GET /node/sealing. client.Sealing explains its fields to users.
type Sealing struct {
	Allowed           bool         `json:"allowed"`
	AllowedSince      synod.SeqNo  `json:"allowed_since,omitempty"`
	Directory         string       `json:"directory"`
	Error             string       `json:"error,omitempty"`
	LedgerSecretSeqno *synod.SeqNo `json:"ledger_secret_seqno,omitempty"` // only with SealedAt
	SealedAt          *synod.TxID  `json:"sealed_at,omitempty"`
	SealingKey        string       `json:"sealing_key"`
}

// LedgerChunks is the response to GET /node/ledger_chunks.
type LedgerChunks struct {
	Chunks    []LedgerChunk `json:"chunks"`
	Committed string        `json:"committed"` // not a TxID: it may be "0.0", which a TxID does not decode
	// Next is the value of the parameter since for the next page. It is 0 on the last one.
	Next synod.SeqNo `json:"next,omitempty"`
}

// LedgerChunk describes one committed ledger file.
type LedgerChunk struct {
	Name  string      `json:"name"`
	Start synod.SeqNo `json:"start"`
	End   synod.SeqNo `json:"end"`
	Size  int64       `json:"size"`
}
