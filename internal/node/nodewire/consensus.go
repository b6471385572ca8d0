package nodewire

import (
	"encoding/json"

	"synod"
)

// PrimaryID is the ID of the primary. If the primary is unknown, it is "", and null in JSON.
type PrimaryID string

// MarshalJSON writes null for an unknown primary.
func (id PrimaryID) MarshalJSON() ([]byte, error) {
	if id == "" {
		return []byte("null"), nil
	}
	return json.Marshal(string(id))
}

// Commit is the response to GET /commit, under /node, /gov and /app.
type Commit struct {
	TransactionID synod.TxID   `json:"transaction_id"`
	ViewHistory   []synod.TxID `json:"view_history,omitempty"`
}

// OpenAPIName returns CCF's name.
func (Commit) OpenAPIName() string { return "GetCommit__Out" }

// Consensus is the response to GET /node/consensus.
type Consensus struct {
	Details ConsensusDetails `json:"details"`
}

// ConsensusDetails is a node's state in consensus (CCF: src/kv/kv_types.h). DiskFull, Drains and
// ReadReplicas are Synod's own.
type ConsensusDetails struct {
	Acks        map[string]Ack  `json:"acks"` // by node ID; only the primary has any
	Configs     []Configuration `json:"configs"`
	CurrentView synod.View      `json:"current_view"`
	DiskFull    bool            `json:"disk_full,omitempty"`
	// Drains tells a proxy that the node ends its sessions itself when it leaves. Releases 0.1.0 and 0.2.0 do not.
	Drains              bool             `json:"drains"`
	LeadershipState     string           `json:"leadership_state"` // None, Leader, Follower, PreVoteCandidate or Candidate
	MembershipState     string           `json:"membership_state"` // Active or Retired
	PrimaryID           PrimaryID        `json:"primary_id"`
	ReadReplicas        map[string]Voter `json:"readers"` // by node ID; nil from releases without read replicas
	ReconfigurationType string           `json:"reconfiguration_type"`
	RetirementPhase     string           `json:"retirement_phase,omitempty"`
	Ticking             bool             `json:"ticking"`
}

// Ack is what the primary has last heard from another node.
type Ack struct {
	LastReceivedMS int64       `json:"last_received_ms"`
	Seqno          synod.SeqNo `json:"seqno"`
}

// Configuration has the voters, by node ID.
type Configuration struct {
	Idx   uint64           `json:"idx"`
	Nodes map[string]Voter `json:"nodes"`
	RID   uint64           `json:"rid"`
}

// Voter has the node-to-node address of a voter, or of a read replica.
type Voter struct {
	Address string `json:"address"`
}
