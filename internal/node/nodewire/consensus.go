package nodewire

import (
	"context"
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

// ReadCommit asks a node for its last committed transaction. get is the method Get of a client.
func ReadCommit[Response any](ctx context.Context, get func(ctx context.Context, path string, out any) (Response, error)) (synod.TxID, error) {
	var commit Commit
	_, err := get(ctx, "/node/commit", &commit)
	return commit.TransactionID, err
}

// Consensus is the response to GET /node/consensus.
type Consensus struct {
	Details ConsensusDetails `json:"details"`
}

// ConsensusDetails is a node's state in consensus (CCF: src/kv/kv_types.h). DiskFull, Drains,
// ReadReplicas and StalledMS are Synod's own.
type ConsensusDetails struct {
	Acks        map[string]Ack  `json:"acks"` // by node ID; only the primary has any
	Configs     []Configuration `json:"configs"`
	CurrentView synod.View      `json:"current_view"`
	DiskFull    bool            `json:"disk_full,omitempty"`
	// Drains tells a proxy that the node ends its sessions itself when it leaves. It is always true, and servers of 0.6.0 need it.
	Drains              bool             `json:"drains"`
	LeadershipState     string           `json:"leadership_state"` // None, Leader, Follower, PreVoteCandidate or Candidate
	MembershipState     string           `json:"membership_state"` // Active or Retired
	PrimaryID           PrimaryID        `json:"primary_id"`
	ReadReplicas        map[string]Voter `json:"readers"` // by node ID
	ReconfigurationType string           `json:"reconfiguration_type"`
	RetirementPhase     string           `json:"retirement_phase,omitempty"`
	// StalledMS has, by node ID, for how long a node has stored none of the entries that it lacks, if that is
	// longer than an election timeout. Only the primary knows this, also of itself.
	StalledMS  map[string]int64 `json:"stalled_ms,omitempty"`
	Ticking    bool             `json:"ticking"`
	WritesWait *WritesWait      `json:"writes_wait,omitempty"` // Synod's own
}

// unhealthyAfterMS is how long a node may be silent or stalled before a status says so.
const unhealthyAfterMS = 3000

// Stalled reports whether the primary says that a node does not store its entries.
func (d ConsensusDetails) Stalled(id string) bool { return d.StalledMS[id] > unhealthyAfterMS }

// Responds reports whether the primary hears from a node, or is that node.
func (d ConsensusDetails) Responds(id string) bool {
	ack, known := d.Acks[id]
	// A new primary has no acknowledgement from a node whose disk hangs.
	heard := known && (ack.Seqno > 0 || d.Stalled(id)) && ack.LastReceivedMS <= unhealthyAfterMS
	return heard || id == string(d.PrimaryID)
}

// Healthy reports whether the primary says that a node responds, and stores the entries that it gets.
func (d ConsensusDetails) Healthy(id string) bool { return d.Responds(id) && !d.Stalled(id) }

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
