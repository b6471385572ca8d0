package nodewire

import (
	"time"

	"synod"
	"synod/internal/base/expiry"
	"synod/internal/base/shortage"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/series"
)

// Memory is the response to GET /node/memory, in bytes.
type Memory struct {
	CurrentAllocatedHeapSize uint64 `json:"current_allocated_heap_size"`
	MaxTotalHeapSize         uint64 `json:"max_total_heap_size"`
	PeakAllocatedHeapSize    uint64 `json:"peak_allocated_heap_size"`
}

// KeyRefreshes is the response to GET /node/jwt_keys/refresh/metrics.
type KeyRefreshes struct {
	Attempts  uint64         `json:"attempts"`
	Failing   map[string]int `json:"failing"` // failures in a row, by issuer
	Failures  uint64         `json:"failures"`
	Successes uint64         `json:"successes"`
}

// Metrics is the response to GET /node/metrics. Package series names and explains its values for
// Prometheus.
type Metrics struct {
	Sessions Sessions     `json:"sessions"`
	Synod    SynodMetrics `json:"synod"`
}

// Sessions counts the sessions of clients.
type Sessions struct {
	Active     int64                        `json:"active"`
	Interfaces map[string]InterfaceSessions `json:"interfaces"`
	Peak       int64                        `json:"peak"`
}

// InterfaceSessions counts the sessions of one interface.
type InterfaceSessions struct {
	Active  int64            `json:"active"`
	Errors  map[string]int64 `json:"errors"` // refused requests, by reason
	HardCap int64            `json:"hard_cap"`
	Peak    int64            `json:"peak"`
	SoftCap int64            `json:"soft_cap"`
}

// SynodMetrics has the metrics that CCF lacks.
type SynodMetrics struct {
	AllowedToJoin          *bool            `json:"allowed_to_join"`
	AppChecksum            uint32           `json:"app_checksum"`
	Certificates           Expiry           `json:"certificates"`
	ClientMemory           int64            `json:"client_memory"`
	ClientMemoryMax        int64            `json:"client_memory_max"`
	Clock                  Clock            `json:"clock"`
	CommittedSeqno         synod.SeqNo      `json:"committed_seqno"`
	CutOff                 bool             `json:"cut_off"`
	DiskQueue              int              `json:"disk_queue"`
	DiskQueueMax           int              `json:"disk_queue_max"`
	FetchedLedgerBytes     int64            `json:"fetched_ledger_bytes"`
	FetchedLedgerFiles     int64            `json:"fetched_ledger_files"`
	LedgerDamaged          bool             `json:"ledger_damaged"`
	LedgerFirstSeqno       synod.SeqNo      `json:"ledger_first_seqno"`
	LedgerScrubbed         *bool            `json:"ledger_scrubbed"`
	MemoryBudget           int64            `json:"memory_budget"`
	MissingRevocationLists int              `json:"missing_revocation_lists"`
	Paused                 []shortage.Pause `json:"paused"`
	Peers                  map[string]Peer  `json:"peers"` // by node ID
	Process                Process          `json:"process"`
	ReadReplica            bool             `json:"reader"`
	RefusedBatchStatus     int              `json:"refused_batch_status"` // of the last one; 0 after RefusedBatchWindow
	RefusedBatches         int64            `json:"refused_batches"`
	RefusedForMemory       int64            `json:"refused_for_memory"`
	RefusedForQueue        int64            `json:"refused_for_queue"`
	RefusedForState        int64            `json:"refused_for_state"`
	RefusedPeers           uint64           `json:"refused_peers"`
	RequestQueue           int              `json:"request_queue"`
	Requests               RequestCounts    `json:"requests"`
	Signatures             int64            `json:"signatures"`
	SigningMicroseconds    int64            `json:"signing_us"`
	StateBytes             int64            `json:"state_bytes"`
	StateLimit             int64            `json:"state_limit"`                // the smallest of the voters; 0 if none is known
	StateLimitNode         synod.NodeID     `json:"state_limit_node,omitempty"` // the voter that has it
	SubmissionQueue        int              `json:"submission_queue"`
	SubmissionQueueMax     int              `json:"submission_queue_max"`
	TDX                    *tdx.Outlook     `json:"tdx,omitempty"`          // only on Intel TDX
	TDXWarnings            *int             `json:"tdx_warnings,omitempty"` // the same
	Uncommitted            int              `json:"uncommitted"`
	WaitingForCommit       int              `json:"waiting_for_commit"`
}

// RefusedBatchWindow is how long a node reports the status of a refused batch. So an alert needs no earlier
// measurement, which a new node or a restarted server would lack.
const RefusedBatchWindow = 15 * time.Minute

// Clock is the state of the node's clock. Only the measured image with time servers has the pointers.
type Clock struct {
	OffsetSeconds *float64 `json:"offset_seconds,omitempty"` // ahead of the servers, before the last correction
	Synchronized  *bool    `json:"synchronized,omitempty"`   // by the last attempt
	TimeSeconds   int64    `json:"time_seconds"`             // since 1970
}

// Expiry says when the certificates that clients see expire.
type Expiry struct {
	NodeNotAfter    time.Time `json:"node_not_after,omitzero"` // once the service has endorsed the node
	ServiceNotAfter time.Time `json:"service_not_after"`
}

// Expiring is the response to GET /node/expiry.
type Expiring struct {
	Users []expiry.Group `json:"users"`
}

// Peer is the state of the connections with another node. peer.Stat explains the fields.
type Peer struct {
	Accepted    bool   `json:"accepted"`
	Calls       int    `json:"calls"`
	Connected   bool   `json:"connected"`
	Dropped     uint64 `json:"dropped"`
	Queued      int    `json:"queued"`
	QueuedBytes int    `json:"queued_bytes"`
	Serving     int    `json:"serving"`
}

// Process is what a node uses of its machine. A value is 0 if the system does not report it.
type Process struct {
	CPUSeconds  float64 `json:"cpu_seconds"`
	MemoryBytes int64   `json:"memory_bytes"`    // resident
	LiveBytes   uint64  `json:"live_heap_bytes"` // after the last garbage collection
	Goroutines  int     `json:"goroutines"`
	LedgerBytes int64   `json:"ledger_bytes"`
	DiskFree    int64   `json:"disk_free_bytes"` // of the disk with the ledger
	DiskSize    int64   `json:"disk_size_bytes"`
}

// RequestCounts counts a node's responses to clients of the application, since its start. A request
// that another node forwarded counts only there.
type RequestCounts struct {
	Succeeded int64 `json:"succeeded"` // status below 400
	Rejected  int64 `json:"rejected"`  // 4xx: the request was wrong, or not allowed
	Refused   int64 `json:"refused"`   // 429, 503 and 504: the client should retry
	Failed    int64 `json:"failed"`    // other 5xx, for example an exception of the application
	// Latency counts the responses by duration. series.LatencyBounds has the limits.
	Latency [len(series.LatencyBounds) + 1]int64 `json:"latency"`
}
