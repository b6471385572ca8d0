package tables

// Tables that nodes of CCF 7 write for themselves. Synod finds them in the ledgers of services
// that have moved (CCF: doc/audit/builtin_maps.rst).
const (
	CCFSigningIdentities = "public:ccf.gov.service.signing_identities"  // the service's public keys, by type
	CCFSnapshotStatus    = "public:ccf.internal.snapshot_status"        // seqno and time of the latest snapshot
	CCFSnapshotCreate    = "public:ccf.internal.snapshot_create"        // an operator has asked for a snapshot
	CCFSealedShares      = "public:ccf.internal.sealed_shares"          // the ledger secret, encrypted for nodes that seal
	CCFSealedKeys        = "public:ccf.gov.nodes.sealed_recovery_keys"  // their keys, by node ID
	CCFSealingNames      = "public:ccf.internal.sealing_recovery_names" // their IDs, by location
	CCFDecisionPrefix    = "public:ccf.gov.recovery_decision_protocol." // tables in which recovering nodes choose a ledger
)
