package nodewire

import (
	"encoding/json"

	"synod"
	"synod/internal/store/tables"
)

// NodeState is the response to GET /node/state.
type NodeState struct {
	LastRecoveredSeqno  *synod.SeqNo `json:"last_recovered_seqno,omitempty"` // only while the node reads the private ledger
	LastSignedSeqno     synod.SeqNo  `json:"last_signed_seqno"`
	LedgerFirstSeqno    synod.SeqNo  `json:"ledger_first_seqno"` // from here on, the node's ledger has no gap
	NodeID              string       `json:"node_id"`
	Progress            string       `json:"progress,omitempty"`              // for people, while the node loads a snapshot or reads a ledger
	RecoveryTargetSeqno *synod.SeqNo `json:"recovery_target_seqno,omitempty"` // only with LastRecoveredSeqno
	Retention           *Retention   `json:"retention,omitempty"`             // only after members have voted for retention
	StartupSeqno        synod.SeqNo  `json:"startup_seqno"`
	State               string       `json:"state"` // a core.StartupState
	StopNotice          bool         `json:"stop_notice"`
}

// Retention says how far one node has let old transactions of applications go.
type Retention struct {
	PeriodSeconds int64       `json:"period_seconds,omitempty"` // as members have voted
	UpTo          synod.SeqNo `json:"up_to,omitempty"`          // as members have voted
	Horizon       synod.SeqNo `json:"horizon"`                  // the service serves no such transactions up to here; 0 before the first move
	HorizonTime   int64       `json:"horizon_time,omitempty"`   // seconds since 1970
	RecordedAt    synod.SeqNo `json:"recorded_at,omitempty"`    // the transaction that moved the horizon; only snapshots from here on are free of what went
	Snapshot      string      `json:"snapshot,omitempty"`       // the file that has this node's only copy of the earlier state
	Erased        synod.SeqNo `json:"erased"`                   // up to here, no file in this node's directories has such a transaction, or a row that one deleted
	ErasedTime    int64       `json:"erased_time,omitempty"`    // seconds since 1970
	Copies        []string    `json:"copies,omitempty"`         // files that keep Erased below Horizon, and that the node may not remove; at most 10
	Waiting       string      `json:"waiting,omitempty"`        // for people: why the horizon or Erased does not move
}

// Version is the response to GET /node/version.
type Version struct {
	Application    string `json:"application"` // javascript or native
	CCFVersion     string `json:"ccf_version"`
	HidesMembers   bool   `json:"hides_members"` // the node honours tables.HiddenMark: always true, and programs of 0.6.0 need it
	QuickJSVersion string `json:"quickjs_version"`
	SealingKey     string `json:"sealing_key"` // description of the platform's key
	Unsafe         bool   `json:"unsafe"`
}

// Certificate is the response to GET /node/self_signed_certificate.
type Certificate struct {
	SelfSignedCertificate string `json:"self_signed_certificate"`
}

// Index is one element of the response to GET /node/index/strategies.
type Index struct {
	Name string `json:"name"`
}

// NodeInfo describes one node under /node/network/nodes.
type NodeInfo struct {
	LastWritten   synod.SeqNo                    `json:"last_written"`
	NodeData      json.RawMessage                `json:"node_data"`
	NodeID        string                         `json:"node_id"`
	Primary       bool                           `json:"primary"`
	ReadReplica   bool                           `json:"reader,omitempty"` // other nodes have only CCF's fields
	RPCInterfaces map[string]tables.NetInterface `json:"rpc_interfaces"`
	Status        tables.NodeStatus              `json:"status"`
}

// Nodes is the response to GET /node/network/nodes and /node/network/removable_nodes.
type Nodes struct {
	Nodes []NodeInfo `json:"nodes"`
}

// Attestation is the evidence of one node.
type Attestation struct {
	Endorsements    tables.Bytes `json:"endorsements"`
	Format          string       `json:"format"`
	Measurement     string       `json:"measurement"` // hex
	NodeID          string       `json:"node_id"`
	Raw             tables.Bytes `json:"raw"`
	UVMEndorsements tables.Bytes `json:"uvm_endorsements,omitzero"`
}

// Attestations is the response to GET /node/attestations.
type Attestations struct {
	Attestations []Attestation `json:"attestations"`
}

// Quotes is the response to GET /node/quotes, the older name of /node/attestations.
type Quotes struct {
	Quotes []Attestation `json:"quotes"`
}
