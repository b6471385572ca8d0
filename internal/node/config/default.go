package config

import "time"

// The defaults. Unless a comment says otherwise, they are the same as in CCF (CCF:
// doc/host_config_schema/cchost_config.json, include/ccf/node/startup_config.h). Sizes are
// in bytes.
const (
	DefaultServiceCertificateFile = "service_cert.pem"
	DefaultServiceSubjectName     = "CN=CCF Service"
	DefaultNodeSubjectName        = "CN=CCF Node"
	DefaultCurveID                = "Secp384R1"
	// DefaultInitialValidityDays is as long as a renewal. With CCF's single day, clients refuse
	// a service on the day after its start or its recovery.
	DefaultInitialValidityDays   = DefaultMaximumValidityDays
	DefaultMaximumValidityDays   = 365
	DefaultRecentProposalsWindow = 100 // number of proposals that are kept to detect replays

	DefaultProtocol     = "tcp"
	DefaultAppProtocol  = AppHTTP1
	DefaultSessionsSoft = 1000
	DefaultSessionsHard = 1010
	// DefaultBodySizeMax and the next constants limit the memory that one client can use
	// before its authentication.
	DefaultBodySizeMax          = 1 << 20
	DefaultProposalSizeMax      = 16 << 20
	DefaultHeaderSizeMax        = 16 << 10
	DefaultHeadersCountMax      = 256
	DefaultStreamsMax           = 100
	DefaultInitialWindowSize    = 64 << 10
	DefaultFrameSizeMax         = 16 << 10
	DefaultForwardingTimeout    = 3000 * time.Millisecond
	DefaultJoinRetryTimeout     = time.Second
	DefaultFetchSnapshotTries   = 3
	DefaultFetchSnapshotWait    = time.Second
	DefaultFetchSnapshotSizeMax = 10 << 30
	DefaultEndorsementsRetries  = 3
	// DefaultSealedResumeWait is long enough for machines that restart at the same time.
	DefaultSealedResumeWait = 30 * time.Second
	DefaultEndorsementsType = EndorsementsAzure
	// DefaultEndorsementsCache is a directory below the working one.
	DefaultEndorsementsCache = "snp_endorsements"

	DefaultLedgerDirectory     = "ledger"
	DefaultLedgerChunkSize     = 5 << 20
	DefaultSnapshotsDirectory  = "snapshots"
	DefaultSnapshotsTxCount    = 10000
	DefaultSnapshotsTxCountMin = 2
	DefaultBackupFetchSizeMax  = 200 << 20
	DefaultCleanupInterval     = 30 * time.Second
	DefaultHostLevel           = "Info"

	DefaultMessageTimeout     = 100 * time.Millisecond
	DefaultElectionTimeout    = 5 * time.Second
	DefaultUncommittedTxMax   = 10000
	DefaultSignatureTxCount   = 5000
	DefaultSignatureDelay     = time.Second
	DefaultJWTKeyRefresh      = 30 * time.Minute
	DefaultJWTResponseSizeMax = 1 << 20
	DefaultPendingNodeTimeout = time.Hour

	DefaultNodeCertificateFile = "nodecert.pem"
	// DefaultPIDFile is the name in CCF's code. CCF's schema has node.pid instead.
	DefaultPIDFile = "my_node.pid"

	DefaultTickInterval            = 10 * time.Millisecond
	DefaultSlowIOThreshold         = 10 * time.Millisecond
	DefaultClientConnectionTimeout = 2 * time.Second
	DefaultIdleConnectionTimeout   = 60 * time.Second
	DefaultCircuitSize             = 16 << 20
	DefaultMaxMsgSize              = 64 << 20
	DefaultMaxFragmentSize         = 256 << 10
	// DefaultNodeToNodeMessageLimit is 2^24.5 (RFC 8446 §5.5).
	DefaultNodeToNodeMessageLimit = 23726566
)

// KeepAll is the value of FilesCleanup.ChunksMax without a limit.
const KeepAll = -1

// The limits that Validate checks.
const (
	// ChunkSizeMax is the maximum of ledger.chunk_size, because positions in a chunk have
	// 32 bits.
	ChunkSizeMax = 1<<32 - 1
	// FrameSizeMin and FrameSizeMax are the limits of max_frame_size (RFC 9113 §4.2).
	FrameSizeMin = 16 << 10
	FrameSizeMax = 16 << 20
	// WorkerThreadsMax is the maximum number of worker threads, as in CCF.
	WorkerThreadsMax = 65533
	// TransactionSizeMax is the maximum and the default of ledger.max_transaction_size, in bytes.
	TransactionSizeMax = 64 << 20
	// TargetSizeMax is the maximum of max_request_target_size, in bytes.
	TargetSizeMax = 16 << 20
	// FileSizeMax is the maximum size of the configuration, in bytes. For the files that it
	// names, the limit is textfile.SizeMax.
	FileSizeMax = 16 << 20
	// ClientMemoryMin is the minimum of client_memory_limit, in bytes.
	ClientMemoryMin = 16 << 20
)

// Default returns a Config with all defaults. The required parts are missing: interfaces,
// the command type and the selected command.
func Default() *Config {
	return &Config{
		Network: Network{RPCInterfaces: map[string]Interface{}},
		Command: Command{
			ServiceCertificateFile: DefaultServiceCertificateFile,
			Start: Start{
				ServiceSubjectName:  DefaultServiceSubjectName,
				InitialValidityDays: DefaultInitialValidityDays,
				ServiceConfiguration: ServiceConfiguration{
					MaximumNodeValidityDays:    DefaultMaximumValidityDays,
					MaximumServiceValidityDays: DefaultMaximumValidityDays,
					RecentProposalsWindow:      DefaultRecentProposalsWindow,
				},
			},
			Join: Join{
				RetryTimeout:         DefaultJoinRetryTimeout,
				FollowRedirect:       true,
				FetchRecentSnapshot:  true,
				FetchSnapshotTries:   DefaultFetchSnapshotTries,
				FetchSnapshotWait:    DefaultFetchSnapshotWait,
				FetchSnapshotSizeMax: DefaultFetchSnapshotSizeMax,
			},
			Recover: Recover{InitialValidityDays: DefaultInitialValidityDays, SealedResumeWait: DefaultSealedResumeWait},
		},
		NodeCertificate: NodeCertificate{
			SubjectName:         DefaultNodeSubjectName,
			CurveID:             DefaultCurveID,
			InitialValidityDays: DefaultInitialValidityDays,
		},
		Attestation: Attestation{EndorsementsCache: DefaultEndorsementsCache},
		Ledger:      Ledger{Directory: DefaultLedgerDirectory, ChunkSize: DefaultLedgerChunkSize, TransactionSizeMax: TransactionSizeMax, FetchMissingFiles: true},
		Snapshots: Snapshots{
			Directory: DefaultSnapshotsDirectory, TxCount: DefaultSnapshotsTxCount, TxCountMin: DefaultSnapshotsTxCountMin,
			BackupFetch: BackupFetch{Tries: DefaultFetchSnapshotTries, Wait: DefaultFetchSnapshotWait, SizeMax: DefaultBackupFetchSizeMax},
		},
		FilesCleanup:     FilesCleanup{ChunksMax: KeepAll, Interval: DefaultCleanupInterval},
		Logging:          Logging{Format: LogText, HostLevel: DefaultHostLevel},
		LedgerSignatures: LedgerSignatures{TxCount: DefaultSignatureTxCount, Delay: DefaultSignatureDelay},
		Consensus: Consensus{
			MessageTimeout:   DefaultMessageTimeout,
			ElectionTimeout:  DefaultElectionTimeout,
			UncommittedTxMax: DefaultUncommittedTxMax,
		},
		JWT: JWT{KeyRefreshInterval: DefaultJWTKeyRefresh, ResponseSizeMax: DefaultJWTResponseSizeMax},
		OutputFiles: OutputFiles{
			NodeCertificateFile: DefaultNodeCertificateFile,
			PIDFile:             DefaultPIDFile,
		},
		TickInterval: DefaultTickInterval,
		Memory: Memory{
			CircuitSize:     DefaultCircuitSize,
			MaxMsgSize:      DefaultMaxMsgSize,
			MaxFragmentSize: DefaultMaxFragmentSize,
		},
		SlowIOThreshold:         DefaultSlowIOThreshold,
		ClientConnectionTimeout: DefaultClientConnectionTimeout,
		IdleConnectionTimeout:   DefaultIdleConnectionTimeout,
		NodeToNodeMessageLimit:  DefaultNodeToNodeMessageLimit,
		PendingNodeTimeout:      DefaultPendingNodeTimeout,
	}
}

// DefaultInterface returns an Interface with all defaults, but without an address.
func DefaultInterface() Interface {
	return Interface{
		Protocol:     DefaultProtocol,
		AppProtocol:  DefaultAppProtocol,
		SessionsSoft: DefaultSessionsSoft,
		SessionsHard: DefaultSessionsHard,
		HTTP: HTTP{
			BodySizeMax:       DefaultBodySizeMax,
			HeaderSizeMax:     DefaultHeaderSizeMax,
			HeadersCountMax:   DefaultHeadersCountMax,
			StreamsMax:        DefaultStreamsMax,
			InitialWindowSize: DefaultInitialWindowSize,
			FrameSizeMax:      DefaultFrameSizeMax,
		},
		Authority:         AuthorityService,
		ForwardingTimeout: DefaultForwardingTimeout,
	}
}
