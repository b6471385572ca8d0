package tables

// The prefixes that decide a map's domain and category.
const (
	PublicPrefix     = "public:"
	GovPrefix        = "public:ccf.gov."
	SynodPrefix      = "public:synod."
	reservedCategory = "ccf."
)

// Governance: members and users
// (CCF: include/ccf/service/tables/members.h, users.h).
const (
	MemberCerts          = "public:ccf.gov.members.certs"                  // member ID raw → PEM raw; certificates of members
	MemberEncryptionKeys = "public:ccf.gov.members.encryption_public_keys" // member ID raw → PEM raw; encryption keys of recovery participants and owners
	Members              = "public:ccf.gov.members.info"                   // member ID raw → MemberInfo json; members' data, status and recovery role
	MemberAcks           = "public:ccf.gov.members.acks"                   // member ID raw → MemberAck json; last state digest that each member acknowledged
	UserCerts            = "public:ccf.gov.users.certs"                    // user ID raw → PEM raw; certificates of users
	Users                = "public:ccf.gov.users.info"                     // user ID raw → UserInfo json; users' data
)

// Governance: nodes and what may join
// (CCF: include/ccf/service/tables/nodes.h, code_id.h, host_data.h and others).
const (
	Nodes                    = "public:ccf.gov.nodes.info"                  // node ID raw → NodeInfo json; nodes with status, attestation and interfaces
	NodeEndorsedCertificates = "public:ccf.gov.nodes.endorsed_certificates" // node ID raw → PEM raw; certificates of nodes, endorsed by the service
	NodeCodeIDs              = "public:ccf.gov.nodes.code_ids"              // 64 hex digits raw → "AllowedToJoin" json; SGX measurements that may join; legacy
	VirtualMeasurements      = "public:ccf.gov.nodes.virtual.measurements"  // text raw → "AllowedToJoin" json; measurements of virtual nodes that may join
	VirtualHostData          = "public:ccf.gov.nodes.virtual.host_data"     // 64 hex digits raw → unit; host data of virtual nodes that may join
	SNPMeasurements          = "public:ccf.gov.nodes.snp.measurements"      // 96 hex digits raw → "AllowedToJoin" json; SEV-SNP measurements that may join
	SNPHostData              = "public:ccf.gov.nodes.snp.host_data"         // 64 hex digits raw → security policy text json; SEV-SNP security policies that may join, by digest
	SNPUVMEndorsements       = "public:ccf.gov.nodes.snp.uvm_endorsements"  // DID raw → UVMEndorsements json; endorsements of utility VMs that nodes may present to join
	SNPTCBVersions           = "public:ccf.gov.nodes.snp.tcb_versions"      // CPUID, 8 hex digits raw → TCBVersion json; lowest TCB version that may join, by CPU model
	NodeJoinPolicy           = "public:ccf.gov.nodes.node_join_policy"      // unit → script raw; decides which transparent statements admit host data that is not listed
)

// Governance: the service and its constitution
// (CCF: include/ccf/service/tables/service.h, constitution.h, gov.h,
// src/service/tables/config.h, governance_history.h).
const (
	Service                 = "public:ccf.gov.service.info"                      // unit → ServiceInfo json; service certificate, status and data
	ServiceConfiguration    = "public:ccf.gov.service.config"                    // unit → ServiceConfig json; recovery threshold and certificate validity limits
	PreviousServiceIdentity = "public:ccf.gov.service.previous_service_identity" // unit → PEM text json; certificate of the service before the last recovery
	Constitution            = "public:ccf.gov.constitution"                      // unit → module text json; constitution in force
	Proposals               = "public:ccf.gov.proposals"                         // proposal ID raw → payload raw; proposals as submitted
	ProposalsInfo           = "public:ccf.gov.proposals_info"                    // proposal ID raw → ProposalInfo json; proposals' state, proposer, ballots and votes
	GovHistory              = "public:ccf.gov.history"                           // member ID raw → SignedReq json; last HTTP-signed request of each member; legacy
	COSEHistory             = "public:ccf.gov.cose_history"                      // member ID raw → Bytes json; last signed governance request of each member, a whole COSE_Sign1 message
	COSERecentProposals     = "public:ccf.gov.cose_recent_proposals"             // "<created_at, 10 digits>:<hex>" raw → proposal ID json; recent proposals, to detect replays
)

// Governance: JavaScript application
// (CCF: include/ccf/service/tables/modules.h, jsengine.h,
// src/service/tables/endpoints.h).
const (
	Modules          = "public:ccf.gov.modules"                  // module name raw → source raw; modules of the JavaScript application; names start with `/`
	ModulesBytecode  = "public:ccf.gov.modules_quickjs_bytecode" // module name raw → bytecode raw; compiled modules
	ModulesVersion   = "public:ccf.gov.modules_quickjs_version"  // unit → engine version raw; engine version that compiled the modules
	InterpreterFlush = "public:ccf.gov.interpreter.flush"        // unit → true json; each write discards the interpreters that are kept for reuse
	JSRuntime        = "public:ccf.gov.js_runtime_options"       // unit → JSRuntimeOptions json; limits and options of the JavaScript engine
	Endpoints        = "public:ccf.gov.endpoints"                // "GET /path" raw → EndpointProperties json; endpoints of the JavaScript application
)

// Governance: TLS and JWT
// (CCF: include/ccf/service/tables/cert_bundles.h, jwt.h).
const (
	CACertBundles       = "public:ccf.gov.tls.ca_cert_bundles"                 // name raw → PEM bundle text json; CA certificates, used to fetch the keys of token issuers
	JWTIssuers          = "public:ccf.gov.jwt.issuers"                         // issuer raw → JWTIssuer json; token issuers
	JWTSigningKeys      = "public:ccf.gov.jwt.public_signing_keys_metadata_v2" // key ID raw → []JWTKey json; keys that verify JWTs
	JWTSigningCerts     = "public:ccf.gov.jwt.public_signing_keys_metadata"    // key ID raw → []JWTCert json; certificates that verify JWTs; legacy, rows are only removed
	JWTSigningKeyV1     = "public:ccf.gov.jwt.public_signing_key"              // key ID raw → DER raw; earlier form of the keys; legacy, rows are only removed
	JWTSigningKeyIssuer = "public:ccf.gov.jwt.public_signing_key_issuer"       // key ID raw → issuer raw; issuer of each key; legacy, rows are only removed
)

// Internal: never written by scripts
// (CCF: src/service/tables/signatures.h, secrets.h, shares.h and others).
const (
	Signatures             = "public:ccf.internal.signatures"                            // unit → SignatureRecord json; latest signature of the Merkle root by a node; not written while signatures are COSE-only
	COSESignatures         = "public:ccf.internal.cose_signatures"                       // unit → Bytes json; latest signature of the Merkle root by the service, a COSE_Sign1 message
	Tree                   = "public:ccf.internal.tree"                                  // unit → serialised Merkle tree raw; Merkle tree at the latest signature
	Snapshots              = "public:ccf.internal.snapshot_evidence"                     // unit → SnapshotEvidence json; digest of the latest snapshot
	EncryptedLedgerSecrets = "public:ccf.internal.encrypted_ledger_secrets"              // unit → LedgerSecretsForNodes json; ledger secrets, encrypted for each node
	HistoricalLedgerSecret = "public:ccf.internal.historical_encrypted_ledger_secret"    // unit → EncryptedPastSecret json; previous ledger secret, encrypted with its successor
	Shares                 = "public:ccf.internal.recovery_shares"                       // unit → RecoveryShares json; recovery shares, encrypted for each member
	SubmittedShares        = "public:ccf.internal.encrypted_submitted_shares"            // member ID raw → Bytes json; recovery shares that members submitted; tag, IV and ciphertext
	ServiceEndorsement     = "public:ccf.internal.previous_service_identity_endorsement" // unit → COSEEndorsement json; endorsement of the previous service identity by the current one
	PreviousServiceRoot    = "public:ccf.internal.previous_service_last_signed_root"     // unit → hex root json; last signed Merkle root of the previous service
	LastRecoveryType       = "public:ccf.internal.last_recovery_type"                    // unit → RecoveryType json; how the service was last recovered
)

// Tables of Synod's own
//
// An entry changes the configuration of the consensus group exactly when it writes
// the row of Raft.
const (
	Raft             = "public:synod.internal.raft"              // unit → RaftConfig json; members of the consensus group
	RekeyDue         = "public:synod.internal.rekey_due"         // unit → true json; sealed resume has ended or, on hardware, a node has left or the rules have changed, and the primary still has to replace the ledger secret
	NodeStarts       = "public:synod.internal.node_starts"       // node ID raw → seqno json; where the log of a node that joined from a snapshot begins; other nodes have no row
	NodeStatements   = "public:synod.internal.node_statements"   // node ID raw → NodeStatement json; the transparent statement by which a node joined; other nodes have no row
	NodeReaders      = "public:synod.internal.node_readers"      // node ID raw → true json; nodes that joined as read replicas, and never vote; other nodes have no row
	SealedResume     = "public:synod.gov.sealed_resume"          // unit → SealedResumePolicy json; whether nodes may seal the service's keys on their disks; without a row they may not
	LedgerSignatures = "public:ccf.gov.synod.ledger_signatures"  // unit → SignatureChoice json; which signatures the ledger gets; without a row, the node's and the service's
	BoundShares      = "public:ccf.gov.synod.bound_shares"       // unit → ShareChoice json; whether recovery shares are encrypted with a label; without a row they are not
	LastingRoot      = "public:ccf.gov.synod.lasting_root"       // unit → RootChoice json; the vote for a root certificate that outlasts recoveries; without a row there is none
	NewShareHolders  = "public:ccf.gov.synod.new_share_holders"  // member ID raw → proposal ID json; the members whose activation raises the recovery threshold, each with the proposal that has given it a share
	Foundings        = "public:synod.internal.foundings"         // seqno, 20 digits raw → Founding json; the founding statement of each start, recovery and resume
	Keepers          = "public:synod.internal.keepers"           // member ID raw → Keeper json; the key that may act for each member in a recovery
	Successions      = "public:synod.internal.successions"       // member ID raw → SignedStatements json; the successions and sets of members that each member has signed, and under its ID and /keeper, those of its keepers
	UserIDs          = "public:ccf.gov.synod.user_ids"           // fingerprint of a certificate raw → user ID raw; the certificates of each user whose certificate was ever replaced
	EndedKeys        = "public:ccf.gov.synod.ended_keys"         // SHA-256 of a public key in hex raw → number of its last ending json; removed keys, whose earlier roles in a ledger have ended
	Suspensions      = "public:synod.internal.suspensions"       // user:ID, roles:ID or permit:ID raw → list json; members' proposals to remove a user who has returned in a recovery, each with member, service, proposal and the roles that it keeps; nodes refuse a user while such a proposal is open
	SignedRecoveries = "public:synod.internal.signed_recoveries" // first seqno of a service, in decimal raw → SignedRecovery json; in a service with permits, the recoveries that a majority has signed
	Recovery         = "public:synod.internal.recovery"          // unit → RecoveryReport json; where a recovered service resumed, and which entries were dropped
	ListSegments     = "public:synod.internal.list_segments"     // digest of the list's version, 16 bytes, and first seqno raw → segment raw; the list of the transactions of governance, in the format of an index
	ListBlocks       = "public:synod.internal.list_blocks"       // digest of the list's version raw → block raw; the block of that list that was written last; only the ledger keeps earlier ones
	SNPChips         = "public:ccf.gov.synod.snp_chips"          // chip ID, 128 or 16 hex digits raw → "AllowedToJoin" json; the only SEV-SNP chips that may join; without rows, all may
	SNPPlatformFlags = "public:ccf.gov.synod.snp_platform_flags" // name of a flag raw → true or false json; the value that a flag of an SEV-SNP machine must have to join
)

// Synod's own: seats
//
// The actions in constitutions/seats write them.
const (
	Seats     = "public:ccf.gov.synod.seats"      // name of a seat raw → Seat json; the hosts that may each keep one node in the service
	SeatNodes = "public:ccf.gov.synod.seat_nodes" // name of a seat raw → SeatNode json; the node that has last filled each seat
)

// Synod's own: retention
//
// Members write the first one, and the primary writes the others.
const (
	Retention      = "public:ccf.gov.synod.retention"        // unit → RetentionPolicy json; which old transactions of applications the service lets go; without a row, none
	Horizon        = "public:synod.internal.horizon"         // unit → HorizonRecord json; up to where the service keeps no transactions of applications
	KeptCounts     = "public:synod.internal.kept_counts"     // seqno, 20 digits raw → number json; how many transactions from 1 to this one are kept, for each horizon and each end of a file below it
	RetentionClock = "public:synod.internal.retention_clock" // seqno, 20 digits raw → TimeMark json; marks of time above the horizon; the key of a unit has the service's RunningTime
)

// Synod's own: private
//
// Only the node reads and writes them. Their prefix hides them from the scripts of earlier releases too.
const (
	Idempotency     = "ccf.internal.synod.idempotency"    // digest of caller and key, 32 bytes raw → record raw; responses to recent writes with an `Idempotency-Key`; a key of 2 bytes has the newest forgotten seqno
	IndexSegments   = "ccf.internal.synod.index_segments" // digest of an index's version, 16 bytes, and first seqno raw → segment raw; the segments of indexes that have no parent; the digest alone has the index's salt
	IndexBlocks     = "ccf.internal.synod.index_blocks"   // digest of an index's version raw → block raw; the block of a segment that was written last; only the ledger keeps earlier ones
	Notes           = "ccf.internal.synod.notes"          // proposal ID/member ID/kind raw → list of base64 json; members' signed comments and source statements, which /gov serves to everybody
	CIKeys          = "ccf.internal.synod.ci_keys"        // member ID raw → base64 json; the signed message in which each member names or revokes its CI key
	LastingRootKeys = "ccf.internal.synod.lasting_root"   // unit → RootKeys json; the key of the lasting root, and its certificates
)

// Synod's own: what may join on platforms that CCF does not have
//
// The firmware of Azure's confidential VMs is judged by the tables of SEV-SNP.
const (
	TDXMeasurements      = "public:ccf.gov.synod.tdx_measurements"           // 96 hex digits raw → "AllowedToJoin" json; Intel TDX measurements that may join: SHA-384 of MRTD and the four RTMRs
	TDXHostData          = "public:ccf.gov.synod.tdx_host_data"              // 64 hex digits raw → "AllowedToJoin" json; Intel TDX host data that may join: the first 32 bytes of MRCONFIGID
	TDXMinimumTCB        = "public:ccf.gov.synod.tdx_minimum_tcb_evaluation" // unit → number json; lowest tcbEvaluationDataNumber of Intel's collateral; without a row, no node on TDX may join
	TDXGracePeriod       = "public:ccf.gov.synod.tdx_grace_period"           // unit → {tcbDate, until} json; firmware on Intel TDX that is out of date may join before the day until, if its TCB date is tcbDate or later
	AzureCVMMeasurements = "public:ccf.gov.synod.azure_cvm_measurements"     // 96 hex digits raw → "AllowedToJoin" json; measurements of Azure's confidential VMs that may join: SHA-384 of the launch measurement and PCRs 4, 9 and 11
	AzureCVMHostData     = "public:ccf.gov.synod.azure_cvm_host_data"        // 64 hex digits raw → "AllowedToJoin" json; launch documents of Azure's confidential VMs that may join, by digest
)
