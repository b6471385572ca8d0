package config

import "time"

// Config is the whole configuration of a node, with defaults. If a key of CCF has no effect
// in Synod, the key's comment says so.
type Config struct {
	Network         Network
	Command         Command
	NodeCertificate NodeCertificate
	// JSON file with data of this node, which clients can read at /node/network/nodes.
	NodeDataFile string
	// JSON file with data of the service, which clients can read at /node/network. Has no
	// effect on a joining node, or in a sealed resume.
	ServiceDataFile  string
	Attestation      Attestation
	Ledger           Ledger
	Snapshots        Snapshots
	FilesCleanup     FilesCleanup
	Logging          Logging
	Consensus        Consensus
	LedgerSignatures LedgerSignatures
	JWT              JWT
	OutputFiles      OutputFiles
	// No effect: describes CCF's host process.
	TickInterval time.Duration
	// No effect: describes CCF's host process.
	WorkerThreads int64
	Memory        Memory
	// Log operations on ledger and snapshot files that take longer than this.
	SlowIOThreshold time.Duration
	// Source address of outgoing connections to other nodes, host:port. Without it the
	// operating system chooses.
	NodeClientInterface string
	// No effect.
	ClientConnectionTimeout time.Duration
	// Close client sessions that are idle for this time. null: never.
	IdleConnectionTimeout time.Duration
	// The first SIGTERM only sets stop_notice in /node/state; the second one stops the
	// node. Hint: lets a load balancer remove the node first.
	IgnoreFirstSIGTERM bool
	// No effect.
	NodeToNodeMessageLimit int64
	// Memory for historical states. Above it, the states that were not used for the
	// longest time are dropped. Without this key, or with 0, it is a share of the node's memory.
	HistoricalCacheSoftLimit int64
	// Memory for requests in progress and responses being sent. Above it, new requests
	// get status 503. Without this key, or with 0, it is a share of the node's memory. Not in CCF.
	ClientMemoryLimit int64
	// A request that chooses no timing gets CCF's: the response to a write does not wait for the commit, so the write
	// can still be lost, and a read can be old. Not in CCF.
	EarlyResponses bool
	// The primary removes a Pending node that has not asked to join for this time. 0s: never.
	PendingNodeTimeout time.Duration
	// Findings are the keys of the file that do not work as in CCF. None is Refused.
	Findings []Finding
	// Text is the file as it was read; nil for a Config made in code.
	Text []byte
}

// Network has the addresses of the node.
type Network struct {
	NodeToNode    NodeToNode
	RPCInterfaces map[string]Interface // by name; at least one
	// PublishedHost is the host that Publish was called with, or "".
	PublishedHost string
}

// NodeToNode is the interface for other nodes of the service.
type NodeToNode struct {
	// Address to listen on, host:port. Port 0: any free port.
	BindAddress string
	// Address that other nodes connect to, if it differs from bind_address. Without this
	// key, or with the host `0.0.0.0` or `::`, the option --published-host sets the host.
	PublishedAddress string
}

// NodeCertificate describes the node's own certificate.
type NodeCertificate struct {
	// Subject of the certificate.
	SubjectName string
	// Subject alternative names, such as `iPAddress:10.0.0.1` or
	// `dNSName:node.example.com`. Without them: the hosts of the published addresses. The
	// option --published-host adds its host.
	SubjectAltNames []string
	// Elliptic curve of the node's key, and of the service's key that it creates.
	CurveID string
	// Validity of the certificate, in days. On the first node of a new service, a lower
	// maximum in service_configuration also lowers the default.
	InitialValidityDays int64
}

// Attestation describes the node's evidence: proof of the code that it runs. A node uses the
// TEE of its machine if there is one. In file names, each part can be a variable,
// such as `$UVM_SECURITY_CONTEXT_DIR/security-policy-base64`.
type Attestation struct {
	// Refuse to start on a machine without a TEE. Without this key, the node refuses if another key is only for hardware:
	// a server of endorsements or collateral, `tdx_collateral_file`, `require_revocation_lists` or `allow_virtual_nodes`.
	// Otherwise it starts there on the virtual platform, which proves nothing. Not in CCF.
	RequireHardware bool
	// HardwareKey names such a key, unless the file has require_hardware.
	HardwareKey string
	// For the first node of a start or a recovery on hardware: let members trust virtual nodes, which
	// then have the service's keys. Without this key, no vote can. The founding statement shows the
	// choice, and only a recovery changes it. Not in CCF.
	AllowVirtualNodes bool
	// Security policy that the guest was started with, base64. Without this key:
	// `security-policy-base64` in `$UVM_SECURITY_CONTEXT_DIR`, if that is set.
	SecurityPolicyFile string
	// Endorsements of the utility VM, base64. Without this key: `reference-info-base64` in
	// `$UVM_SECURITY_CONTEXT_DIR`, if that is set.
	UVMEndorsementsFile string
	// Endorsements of the CPU, base64 of JSON. Without this key:
	// `host-amd-cert-base64` in `$UVM_SECURITY_CONTEXT_DIR`, if that is set.
	EndorsementsFile string
	// Directory in which the node keeps endorsements of the CPU that it has fetched, also Intel's.
	// Not in CCF.
	EndorsementsCache   string
	EndorsementsServers []EndorsementsServer
	// Refuse nodes on SEV-SNP while this node has no current revocation list of AMD for their
	// CPU. Otherwise it then only logs a warning. The lists come from the servers of type
	// AMD in snp_endorsements_servers. Not in CCF.
	RequireRevocationLists bool
	// Intel's collateral for a node on TDX: base64 of the endorsements of another node with the
	// same type of CPU. It expires after 30 days. Not in CCF.
	TDXCollateralFile    string
	TDXCollateralServers []CollateralServer
	// SHA-256 of the launch document, in hex. The init of the measured image sets it. Only with
	// it does a node use the TPM of an Azure confidential virtual machine. Not in CCF.
	LaunchDocumentSHA256 string
}

// CollateralServer is a server with Intel's collateral for TDX: Intel's own (PCS), or a cache
// (PCCS). The node asks the servers in their order, once a day. Not in CCF.
type CollateralServer struct {
	// Address of the server, host or host:port. Intel's is `api.trustedservices.intel.com`. Each
	// part can be a variable.
	URL string
	// Where the revocation list of Intel's root is. Intel's server needs
	// `https://certificates.trustedservices.intel.com/IntelSGXRootCA.der`. Without this key: the
	// route of a PCCS.
	RootCRLURL string
	// Which collateral to get. `early` has firmware as out of date as soon as Intel publishes a fix,
	// `standard` about a year later.
	Update string
	// Attempts after a failure.
	RetriesMax int64
}

// Values of CollateralServer.Update.
const (
	CollateralStandard = "standard"
	CollateralEarly    = "early"
)

func defaultCollateralServer() CollateralServer {
	return CollateralServer{Update: CollateralStandard, RetriesMax: DefaultEndorsementsRetries}
}

// EndorsementsServer is a server with endorsements of AMD CPUs. The node asks the
// servers in their order, and only if no file has the endorsements.
type EndorsementsServer struct {
	// Protocol of the server.
	Type string
	// Address of the server, host or host:port. Each part can be a variable, such as
	// `$Fabric_NodeIPOrFQDN:2377`. Without this key: the usual server of the type, as in CCF.
	URL string
	// Attempts after a failure.
	RetriesMax int64
}

// Types of endorsements servers.
const (
	EndorsementsAzure = "Azure"
	EndorsementsAMD   = "AMD"
	EndorsementsTHIM  = "THIM"
)

// defaultEndorsementsURLs has the usual server of each type (CCF:
// include/ccf/pal/attestation_sev_snp_endorsements.h).
var defaultEndorsementsURLs = map[string]string{
	EndorsementsAzure: "global.acccache.azure.net",
	EndorsementsAMD:   "kdsintf.amd.com",
	EndorsementsTHIM:  "169.254.169.254",
}

func defaultEndorsementsServer() EndorsementsServer {
	return EndorsementsServer{Type: DefaultEndorsementsType, RetriesMax: DefaultEndorsementsRetries}
}

// Ledger is where the ledger is stored.
type Ledger struct {
	// Directory for the ledger files that this node writes. Danger: do not change or
	// delete files of a running node.
	Directory string
	// Directories with more committed ledger files, for example copies or files of
	// other nodes. The node only reads them.
	ReadOnlyDirectories []string
	// Size after which a ledger file ends, at the next signature. At most 4 GB.
	ChunkSize int64
	// Largest transaction that a request may write, at most 64 MB. Larger ones get status 413.
	// Hint: proposals count too, so leave room for your application's bundle.
	TransactionSizeMax int64
	// If this node begins after a snapshot, fetch the earlier ledger files from other nodes, in the
	// background. The variable `SYNOD_FETCH_MISSING_FILES` wins over this key. An explicit true also
	// makes the node report old files that are moved away. Danger: with false on all new nodes, the history
	// ends when the last old node is gone. Not in CCF.
	FetchMissingFiles bool
	// WantsAllFiles says that FetchMissingFiles was set to true. With the default, operators may archive files, as in CCF.
	WantsAllFiles bool
}

// SetFetching sets fetch_missing_files as the file does.
func (l *Ledger) SetFetching(fetches bool) {
	l.FetchMissingFiles = fetches
	l.WantsAllFiles = fetches
}

// FetchVariable is the environment variable that replaces ledger.fetch_missing_files. It is for
// a configuration that CCF reads too, or that members have allowed as it is.
const FetchVariable = "SYNOD_FETCH_MISSING_FILES"

// Snapshots is where snapshots are stored, and how often the primary creates them.
type Snapshots struct {
	// Directory for the snapshots that this node writes.
	Directory string
	// Number of transactions between two snapshots. After a snapshot of more than 8 MiB, the next
	// one also waits until the ledger has grown by twice that size.
	TxCount int64
	// Time after which a snapshot is due, even with fewer transactions than tx_count. 0s: never.
	TimeInterval time.Duration
	// time_interval only applies if there are more transactions than this since the last
	// snapshot. Hint: a snapshot itself causes two, so an idle service keeps writing with less.
	TxCountMin int64
	// Directory with more snapshots. The node only reads it.
	ReadOnlyDirectory string
	BackupFetch       BackupFetch
}

// BackupFetch is how a follower gets copies of the primary's snapshots.
type BackupFetch struct {
	// Fetch each new snapshot from the primary, verify it, and keep it in snapshots.directory.
	Enabled bool
	// Attempts for each snapshot.
	Tries int64
	// Time between two attempts.
	Wait time.Duration
	// Name of the primary's interface to fetch from. Without this key: any that works.
	Interface string
	// Largest snapshot that the node fetches.
	SizeMax int64
}

// FilesCleanup is which of its own files the node deletes.
type FilesCleanup struct {
	// Number of committed snapshots to keep in snapshots.directory. Without this key, the node
	// removes only snapshots that it has written or fetched itself. Of those, it keeps the newest
	// five, and older ones up to a total of 1 GiB.
	SnapshotsMax int64
	// Number of committed ledger files to keep in ledger.directory. An older file is deleted
	// only if one of ledger.read_only_directories has an identical copy. Files from the node's newest
	// snapshot on always stay. Without this key the node keeps all.
	ChunksMax int64
	// Time between two cleanups.
	Interval time.Duration
}

// Log formats (CCF: src/host/configuration.h).
const (
	LogText = "Text"
	LogJSON = "Json"
)

// Logging describes the node's log. The option --log-level sets the level.
type Logging struct {
	// Format of log lines.
	Format string
	// No effect: use the option --log-level.
	HostLevel string
}

// Consensus describes the replication between nodes. Use the same values on all nodes.
type Consensus struct {
	// Time between two heartbeats of the primary.
	MessageTimeout time.Duration
	// Longest time without a heartbeat before a node starts an election. Must be longer
	// than message_timeout. Hint: short values cause needless elections on slow
	// networks; long values delay the failover.
	ElectionTimeout time.Duration
	// Number of uncommitted transactions at which the primary refuses new ones.
	// 0: no limit.
	UncommittedTxMax int64
}

// LedgerSignatures limits the distance between two signatures. Transactions are
// committed with the next signature.
type LedgerSignatures struct {
	// Number of transactions between two signatures.
	TxCount int64
	// Time between two signatures, if there are new transactions.
	Delay time.Duration
}

// JWT describes the refresh of the keys of token issuers.
type JWT struct {
	// Time between two refreshes, for issuers with auto_refresh.
	KeyRefreshInterval time.Duration
	// Largest response of an issuer: its OpenID metadata, or its keys.
	ResponseSizeMax int64
}

// OutputFiles names the files that the node writes at start. Files without a default
// are only written if they have a name.
type OutputFiles struct {
	// Certificate of the node, PEM.
	NodeCertificateFile string
	// Process ID of the node. The node refuses to start if this file exists.
	PIDFile string
	// Address for other nodes. Useful with port 0.
	NodeToNodeAddressFile string
	// Addresses for clients, by interface, JSON. Useful with port 0.
	RPCAddressesFile string
	// Directory for ledger secrets, sealed with a key of the hardware platform. Members
	// must allow sealing.
	SealedLedgerSecretLocation string
}

// Memory has no effect: it describes the buffers of CCF's host process.
type Memory struct {
	// No effect.
	CircuitSize int64
	// No effect.
	MaxMsgSize int64
	// No effect.
	MaxFragmentSize int64
}
