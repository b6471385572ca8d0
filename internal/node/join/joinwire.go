package join

import (
	"encoding/json"

	"synod"
	"synod/internal/node/custody"
	"synod/internal/store/tables"
)

// SpokenJoins has the supported versions of Synod's additions to CCF's join protocol. A
// release supports its own version and that of the last release, so that nodes can be upgraded one
// by one. Version 3 is that of release 0.6.0.
var SpokenJoins = Versions{Oldest: 3, Newest: fetchesWhenTrusted}

// fetchesWhenTrusted is the first version in which a node understands a WithheldError, and SnapshotChanged.
const fetchesWhenTrusted = 4

// Versions is a range of versions.
type Versions struct {
	Oldest int `json:"oldest"`
	Newest int `json:"newest"`
}

// Agree returns the newest common version of two ranges.
func (v Versions) Agree(other Versions) (version int, ok bool) {
	version = min(v.Newest, other.Newest)
	return version, version >= max(v.Oldest, other.Oldest)
}

// joinRequest is the body of POST /node/join
// (CCF: src/node/rpc/node_call_types.h, JoinNetworkNodeToNode).
type joinRequest struct {
	NodeInfoNetwork           tables.NodeInfo  `json:"node_info_network"` // only its addresses are used
	QuoteInfo                 tables.QuoteInfo `json:"quote_info"`
	PublicEncryptionKey       string           `json:"public_encryption_key"`
	StartupSeqno              *uint64          `json:"startup_seqno"`
	CertificateSigningRequest string           `json:"certificate_signing_request"`
	NodeData                  json.RawMessage  `json:"node_data,omitempty"`
	Synod                     *Versions        `json:"synod,omitempty"` // versions that the node supports
	// Statement is a transparent statement about the host data; see checkEvidence.
	Statement tables.Bytes `json:"code_transparent_statement,omitempty"`
	// Reader asks to join as a read replica.
	Reader bool `json:"synod_reader,omitempty"`
	// KeyProof proves that the node has the service's keys; see proveKey.
	KeyProof tables.Bytes `json:"synod_key_proof,omitempty"`
	// SnapshotChanged asks for the keys only once StartupSeqno is committed; see From.
	SnapshotChanged bool `json:"synod_snapshot_changed,omitempty"`
}

// Response is the response to a joinRequest.
type Response struct {
	NodeStatus  tables.NodeStatus `json:"node_status"`
	NodeID      synod.NodeID      `json:"node_id,omitempty"`
	NetworkInfo *networkInfo      `json:"network_info,omitempty"`
	Synod       *Start            `json:"synod,omitempty"`
}

// networkInfo has the data for a trusted node, including the service's secrets.
type networkInfo struct {
	custody.Keys

	PublicOnly             bool           `json:"public_only"`
	LastRecoveredSignedIdx uint64         `json:"last_recovered_signed_idx"`
	ServiceStatus          string         `json:"service_status,omitempty"`
	EndorsedCertificate    string         `json:"endorsed_certificate,omitempty"`
	COSESignaturesConfig   joinSignatures `json:"cose_signatures_config"`
}

type joinSignatures struct {
	Issuer  string `json:"issuer"`
	Subject string `json:"subject"`
}

// Start has Synod's additions: how consensus starts on the new node, and the nodes that
// it can connect to before it has the table of nodes.
type Start struct {
	Version       int                     `json:"version"`       // the newest common version
	Configuration tables.Bytes            `json:"configuration"` // raftpb.ConfState before the log's first entry
	Peers         map[synod.NodeID]string `json:"peers"`         // node-to-node addresses
	Origin        synod.SeqNo             `json:"origin"`        // the service's first transaction
}
