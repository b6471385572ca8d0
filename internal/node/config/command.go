package config

import "time"

// CommandType selects how the node starts.
type CommandType string

// The command types (CCF: src/common/configuration.h).
const (
	CommandStart   CommandType = "Start"
	CommandJoin    CommandType = "Join"
	CommandRecover CommandType = "Recover"
)

// Command selects how the node starts. Of the objects start, join and recover, only
// the one that type selects is read.
type Command struct {
	// Start creates a service, Join adds the node to an existing service, Recover
	// restores a service from its ledger after all its nodes were lost.
	Type CommandType
	// Service certificate, PEM. Start and Recover write this file, Join reads it.
	// Danger: a joining node trusts the service with this certificate. Copy the file
	// from a trusted source.
	ServiceCertificateFile string
	Start                  Start
	Join                   Join
	Recover                Recover
}

// Start creates a new service.
type Start struct {
	// JavaScript files of the constitution, joined in this order.
	ConstitutionFiles []string
	// Initial members, at least one.
	Members              []MemberFiles
	ServiceConfiguration ServiceConfiguration
	// Validity of the service certificate, in days. A lower maximum in
	// service_configuration also lowers the default.
	InitialValidityDays int64
	// Subject of the service certificate.
	ServiceSubjectName string
	// Claim iss of the ledger signatures (COSE, CWT claims).
	COSEIssuer string
	// Claim sub of the ledger signatures (COSE, CWT claims).
	COSESubject string
}

// Recovery roles of a member.
const (
	RoleNonParticipant = "NonParticipant"
	RoleParticipant    = "Participant"
	RoleOwner          = "Owner"
)

// MemberFiles names the files of an initial member.
type MemberFiles struct {
	// Certificate of the member, PEM.
	CertificateFile string
	// Public encryption key of the member, PEM, RSA. A member with this key gets a
	// recovery share. Danger: without any such member, a service that loses all its
	// nodes cannot decrypt its private data.
	EncryptionKeyFile string
	// JSON file with the member's data, which the constitution can read.
	DataFile string
	// Part of the member in a recovery. A Participant has one share, an Owner can
	// recover alone. Without this key: Participant, if the member has an encryption key.
	RecoveryRole string
}

// ServiceConfiguration is the initial configuration of the service. Later, members
// change it by proposals.
type ServiceConfiguration struct {
	// Number of recovery shares needed to decrypt private data. 0: the number of
	// recovery participants. Danger: if more shareholders are lost than the threshold
	// allows, private data cannot be recovered.
	RecoveryThreshold int64
	// Longest validity of node certificates, in days.
	MaximumNodeValidityDays int64
	// Longest validity of the service certificate, in days.
	MaximumServiceValidityDays int64
	// Number of recent proposals that are kept to detect replays.
	RecentProposalsWindow int64
}

// Join adds the node to an existing service.
type Join struct {
	// Address of a node of the service, host:port.
	TargetRPCAddress string
	// Time between two attempts to join.
	RetryTimeout time.Duration
	// Follow redirects to the primary.
	FollowRedirect bool
	// Join as a read replica: a node that serves reads, but never votes and never becomes primary.
	// The ledger records this for the node's whole life.
	Reader bool
	// Fetch a recent snapshot from the service. Otherwise the node starts from its
	// own snapshots, or replays the whole ledger.
	FetchRecentSnapshot bool
	// Attempts to fetch a snapshot.
	FetchSnapshotTries int64
	// Time between two attempts to fetch a snapshot.
	FetchSnapshotWait time.Duration
	// Largest snapshot that the node accepts.
	FetchSnapshotSizeMax int64
	// Transparent statement (SCITT, COSE) about this node's host data. With it, the service's
	// node join policy can admit host data that members have not listed.
	StatementFile string
}

// Recover creates a new service from the ledger of a lost one.
type Recover struct {
	// Certificate of the lost service, PEM. Danger: copy it from a trusted source; it
	// decides which ledger is accepted.
	PreviousServiceIdentityFile string
	// Directory with sealed ledger secrets of the lost service. Without it, members
	// submit their recovery shares.
	PreviousSealedSecretLocation string
	// Validity of the service certificate, in days.
	InitialValidityDays int64
	// Resume the same service, with its key, from the sealed secrets. Members must have
	// allowed this. Not in CCF.
	SealedResume bool
	// With sealed_resume: how long the service waits for its former number of nodes.
	// A node that joins meanwhile needs no vote if it proves that it has sealed the service's
	// current keys. Not in CCF.
	SealedResumeWait time.Duration
}

func readCommand(f *fields, c *Command) {
	f.enum("type", (*string)(&c.Type), required, string(CommandStart), string(CommandJoin), string(CommandRecover))
	f.str("service_certificate_file", &c.ServiceCertificateFile, optional)
	f.known("start", "join", "recover")
	switch c.Type {
	case CommandStart:
		if s, ok := f.object("start", required); ok {
			readStart(s, &c.Start)
		}
	case CommandJoin:
		if j, ok := f.object("join", required); ok {
			readJoin(j, &c.Join)
		}
	case CommandRecover:
		if r, ok := f.object("recover", required); ok {
			r.str("previous_service_identity_file", &c.Recover.PreviousServiceIdentityFile, required)
			r.str("previous_sealed_ledger_secret_location", &c.Recover.PreviousSealedSecretLocation, optional)
			r.integer("initial_service_certificate_validity_days", &c.Recover.InitialValidityDays, 1)
			r.boolean("sealed_resume", &c.Recover.SealedResume)
			r.duration("sealed_resume_wait", &c.Recover.SealedResumeWait, optional)
			r.close()
		}
	}
	f.closeTolerant()
}

func readStart(f *fields, s *Start) {
	f.strs("constitution_files", &s.ConstitutionFiles, required)
	f.objects("members", required, func(m *fields) {
		var files MemberFiles
		m.str("certificate_file", &files.CertificateFile, required)
		m.str("encryption_public_key_file", &files.EncryptionKeyFile, nullable)
		m.str("data_json_file", &files.DataFile, nullable)
		m.enum("recovery_role", &files.RecoveryRole, optional, RoleNonParticipant, RoleParticipant, RoleOwner)
		m.close()
		s.Members = append(s.Members, files)
	})
	if v, ok := f.object("service_configuration", optional); ok {
		sc := &s.ServiceConfiguration
		if !v.has("recovery_threshold") {
			v.fault("recovery_threshold", "is required")
		}
		v.integer("recovery_threshold", &sc.RecoveryThreshold, 0)
		v.integer("maximum_node_certificate_validity_days", &sc.MaximumNodeValidityDays, 1)
		v.integer("maximum_service_certificate_validity_days", &sc.MaximumServiceValidityDays, 1)
		v.integer("recent_cose_proposals_window_size", &sc.RecentProposalsWindow, 1)
		v.close()
	}
	s.InitialValidityDays = min(s.InitialValidityDays, s.ServiceConfiguration.MaximumServiceValidityDays)
	f.integer("initial_service_certificate_validity_days", &s.InitialValidityDays, 1)
	f.str("service_subject_name", &s.ServiceSubjectName, optional)
	if v, ok := f.object("cose_signatures", optional); ok {
		v.str("issuer", &s.COSEIssuer, optional)
		v.str("subject", &s.COSESubject, optional)
		v.closeTolerant()
	}
	f.close()
}

func readJoin(f *fields, j *Join) {
	f.str("target_rpc_address", &j.TargetRPCAddress, required)
	f.duration("retry_timeout", &j.RetryTimeout, optional)
	f.boolean("follow_redirect", &j.FollowRedirect)
	f.boolean("reader", &j.Reader)
	f.boolean("fetch_recent_snapshot", &j.FetchRecentSnapshot)
	f.integer("fetch_snapshot_max_attempts", &j.FetchSnapshotTries, 1)
	f.duration("fetch_snapshot_retry_interval", &j.FetchSnapshotWait, optional)
	f.size("fetch_snapshot_max_size", &j.FetchSnapshotSizeMax)
	f.str("host_data_transparent_statement_path", &j.StatementFile, nullable)
	f.close()
}
