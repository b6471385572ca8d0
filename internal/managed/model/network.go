package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"synod/internal/base/reboot"
	"synod/internal/crypto/identity"
)

// Names of the resource type in resource IDs.
const (
	ProviderName = "Microsoft.ConfidentialLedger"
	NetworkType  = ProviderName + "/managedCCFs"
	// LedgerResourceType is a second type for the networks of KindLedger. Stored IDs never have it.
	LedgerResourceType = ProviderName + "/ledgers"
)

// NetworkID identifies a network, as in the paths of the API. Compare the results of Key, because
// ARM ignores the case of names.
type NetworkID struct {
	Subscription string `json:"subscription"`
	Group        string `json:"group"`
	Name         string `json:"name"`
}

// Key returns the ID in lower case. It is the same for all spellings of a network.
func (id NetworkID) Key() string {
	return strings.ToLower(id.Subscription + "/" + id.Group + "/" + id.Name)
}

// ResourceID returns the ID in the form of ARM.
func (id NetworkID) ResourceID() string {
	return "/subscriptions/" + id.Subscription + "/resourceGroups/" + id.Group +
		"/providers/" + ProviderName + "/ManagedCCFs/" + id.Name
}

// Network is a managed network, with its desired state and its status.
type Network struct {
	ID       NetworkID
	Location string
	Tags     map[string]string
	Desired  Desired
	Status   Status

	// ETag changes with each write of a user, but not with Status.
	ETag string
	// Revision counts the writes of users, from 1. Status.ObservedRevision is the last revision
	// that the status takes into account.
	Revision int64

	CreatedAt, ModifiedAt time.Time
	CreatedBy, ModifiedBy string
}

// Instance returns a text that only this network has. Its name may also belong to a network in another
// namespace, and its ID to a deleted one.
func (n Network) Instance() string {
	sum := sha256.Sum256([]byte(n.ID.Key() + " " + formatTime(n.CreatedAt)))
	return strings.ToLower(n.ID.Name) + "-" + hex.EncodeToString(sum[:16])
}

// Values of Desired.RunningState.
const (
	RunningActive = "Active"
	RunningPaused = "Paused"
)

// Values of Desired.UpgradeStrategy.
const (
	// Supervised: the server proposes to allow the new release, and waits for the votes of members.
	Supervised = "Supervised"
	// Unsupervised: the upgrade fails unless members have already allowed the new release.
	Unsupervised = "Unsupervised"
)

// Values of Desired.AppSourceURI.
const (
	// AppCustom: the network starts without an application. Members deploy one.
	AppCustom = "customImage"
	// AppSample: the network starts with the sample application of Synod.
	AppSample = "sample"
)

// FirstApps returns the applications with which a network can start: the sample, and the examples.
func FirstApps() []string {
	return []string{AppSample, "shared-risk", "four-eyes", "registry", "key-broker"}
}

// HasFirstApp reports whether the network starts with an application.
func (d Desired) HasFirstApp() bool { return slices.Contains(FirstApps(), d.AppSourceURI) }

// MembersHoldShares reports whether a first member has an encryption key. Otherwise the operator gets the only share.
func (d Desired) MembersHoldShares() bool {
	return slices.ContainsFunc(d.Members, func(m Member) bool { return m.EncryptionKey != "" })
}

// DefaultCertificateDays is the default of Desired.CertificateDays.
const DefaultCertificateDays = 90

// Desired is the state of a network that its user wants.
type Desired struct {
	// Kind is KindLedger, or "" for a network that runs its members' application. It never changes.
	Kind   string `json:"kind,omitempty"`
	Ledger Ledger `json:"ledger,omitzero"`
	// Attached is nil unless others run the nodes. Of the other fields, only LossAcceptedAt, Backup, DeleteProtection and Deleted then count.
	Attached *Attachment `json:"attached,omitempty"`
	// LossAcceptedAt is when an owner has last accepted that the attached service has lost transactions, or zero.
	LossAcceptedAt time.Time `json:"lossAcceptedAt,omitzero"`
	// Curve is the founder's choice, or "". It is fixed once there is a service. Network.Curve returns the curve in use.
	Curve string `json:"curve,omitempty"`

	NodeCount int      `json:"nodeCount"`         // 1, 3, 5, 7 or 9
	Readers   int      `json:"readers,omitempty"` // read replicas: further nodes, which never vote
	Zones     []string `json:"zones,omitempty"`   // labels; the nodes are distributed over them
	Members   []Member `json:"members"`           // at the creation; later changes need proposals

	LanguageRuntime string `json:"languageRuntime,omitempty"` // JS
	AppSourceURI    string `json:"appSourceUri,omitempty"`    // AppCustom, or one of FirstApps
	RunningState    string `json:"runningState"`              // RunningActive or RunningPaused

	// Constitution is the JavaScript text of a constitution. "" stands for constitutions/managed.
	Constitution string `json:"constitution,omitempty"`
	// AfterReboot is the founders' choice, or "". It gives the server no power: only the founding and
	// members' votes allow sealed resume, and only members set up keepers.
	AfterReboot reboot.Choice `json:"afterReboot,omitempty"`
	// Release is the name of the nodes' release. "" stands for the server's own.
	Release         string `json:"release,omitempty"`
	UpgradeStrategy string `json:"upgradeStrategy"` // Supervised or Unsupervised

	Backup           BackupPolicy `json:"backup"`
	DeleteProtection bool         `json:"deleteProtection,omitempty"`
	// Deleted: the network has to be removed. Its record is removed last.
	Deleted bool `json:"deleted,omitempty"`
	// CertificateDays is the validity of the nodes' certificates, in days. They are renewed
	// after two thirds of this time.
	// Any other value than the default also holds for the service certificate.
	CertificateDays int `json:"certificateDays"`
	// RestoreFrom is the backup from which to create or replace the network, or nil.
	RestoreFrom *RestoreSource `json:"restoreFrom,omitempty"`
}

// WithPoliciesOf returns d with the policies of other. A change of a policy needs no operation, because it
// changes no node: package provision reads it in its next round. A change of any other field needs one.
func (d Desired) WithPoliciesOf(other Desired) Desired {
	d.Backup, d.DeleteProtection, d.UpgradeStrategy = other.Backup, other.DeleteProtection, other.UpgradeStrategy
	d.AfterReboot = other.AfterReboot
	return d
}

// Revert undoes a canceled update, whose UpdateInput has before. Policies stay, and so do the fields that an
// update cannot change.
func (d *Desired) Revert(before Desired) {
	before.Members, before.Constitution, before.Deleted, before.RestoreFrom = d.Members, d.Constitution, d.Deleted, d.RestoreFrom
	before.Kind, before.Ledger, before.Curve = d.Kind, d.Ledger, d.Curve
	*d = before.WithPoliciesOf(*d)
}

// Member is an initial member of a network.
type Member struct {
	Certificate   string          `json:"certificate"`             // PEM
	EncryptionKey string          `json:"encryptionKey,omitempty"` // PEM, an RSA key; a member without one gets no recovery share
	Tags          json.RawMessage `json:"tags,omitempty"`          // the member's data in the service
}

// BackupPolicy is the schedule and the store for a network's backups.
type BackupPolicy struct {
	// Target is the address of a backup store, which may contain a secret. "" stands for the
	// server's own directory.
	Target string `json:"target,omitempty"`
	// ChosenBy is nil for a store of the server, and for an address from the static token or from release 0.6.0.
	ChosenBy *Chooser `json:"chosenBy,omitempty"`
	// Every is the time between scheduled backups. Zero means no scheduled backups.
	Every time.Duration `json:"every,omitempty"`
	// Keep is the number of scheduled backups to keep. Zero keeps all.
	Keep int `json:"keep,omitempty"`
	// Continuous: committed ledger files and snapshots are copied as soon as they exist.
	Continuous bool `json:"continuous,omitempty"`
}

// IsAutomatic reports whether the server makes backups without a request.
func (p BackupPolicy) IsAutomatic() bool { return p.Every > 0 || p.Continuous }

// DefaultBackupPolicy returns the policy of a new network.
func DefaultBackupPolicy() BackupPolicy { return BackupPolicy{Every: 24 * time.Hour, Keep: 7} }

// The final backup of a deleted network is kept for this time.
const (
	FinalBackupDays = 7
	FinalBackupKept = FinalBackupDays * 24 * time.Hour
)

// RestoreSource identifies a backup to restore, or the disks of a deleted network.
type RestoreSource struct {
	Target string `json:"target,omitempty"` // address of the backup store; "" stands for the server's own directory
	Share  string `json:"share"`            // name of the backup in this store
	Region string `json:"region,omitempty"` // location of the restored network
	// Retained is the name of a deleted network whose disks replace the backup, or "".
	Retained string `json:"retained,omitempty"`
	// Services are the keys of the services that the caller may restore, as ServiceKey returns them.
	// The backup's ledger must belong to one of them. Without any, it may belong to every service.
	Services []string `json:"services,omitempty"`
	// Undeletes: the backup is of the deleted network with this ID. So the restored one is no copy, but its successor.
	Undeletes bool `json:"undeletes,omitempty"`
}

// Values of Status.ProvisioningState, as ARM shows them.
const (
	StateAccepted  = "Accepted"
	StateCreating  = "Creating"
	StateUpdating  = "Updating"
	StateDeleting  = "Deleting"
	StateSucceeded = "Succeeded"
	StateFailed    = "Failed"
	StateCanceled  = "Canceled"
)

// Further values of Status.RunningState, besides RunningActive and RunningPaused.
const (
	RunningUnknown  = "Unknown"
	RunningPausing  = "Pausing"
	RunningResuming = "Resuming"
)

// Status is the state of a network that package provision has observed.
type Status struct {
	ProvisioningState string `json:"provisioningState,omitempty"`
	RunningState      string `json:"runningState,omitempty"`

	AppURI             string `json:"appUri,omitempty"`
	IdentityServiceURI string `json:"identityServiceUri,omitempty"`
	// ReadersURI is the address that leads to the read replicas; "" for a network without any.
	ReadersURI string `json:"readersUri,omitempty"`
	// While AppURI and ReadersURI are names at a shared port, these are the addresses of the network alone, which
	// work too. Otherwise they are "".
	PortURI        string `json:"portUri,omitempty"`
	ReadersPortURI string `json:"readersPortUri,omitempty"`

	ServiceCertificate string     `json:"serviceCertificate,omitempty"` // PEM
	PreviousIdentities []Identity `json:"previousIdentities,omitempty"` // oldest first
	// SuccessionTo is the last key of the service whose succession a majority had signed. Without this
	// record, signatures would seem to be missing again after a change of members.
	SuccessionTo string `json:"successionTo,omitempty"`
	// VouchedFor is the key of the last recovery for which the operator's statement is committed.
	VouchedFor string `json:"vouchedFor,omitempty"`
	// Inherited are the keys of other networks' services whose backups this network was restored from.
	Inherited []string `json:"inherited,omitempty"`
	// Leaks are the services of the network whose keys a foreign node knows.
	Leaks []Leak `json:"leaks,omitempty"`
	// ServiceStatus is the status of the service: Opening, Open, Recovering or
	// WaitingForRecoveryShares.
	ServiceStatus string `json:"serviceStatus,omitempty"`
	// LossAcceptedAt becomes that of Desired once the status describes the accepted history.
	LossAcceptedAt time.Time `json:"lossAcceptedAt,omitzero"`
	// MadeAt is when the creation of the network was complete. Its disks can have data before that.
	MadeAt time.Time `json:"madeAt,omitzero"`
	// Adopted has the CreatedAt of earlier records of the network, whose disks it has taken over.
	Adopted []time.Time `json:"adopted,omitempty"`
	// AdoptedNodes has the IDs of the network's nodes whose disks name no record, as those of processes up to 0.5.0.
	AdoptedNodes []string `json:"adoptedNodes,omitempty"`
	// UpgradeSeen: AdoptedNodes has the nodes that an earlier release has left. Such a release drops both fields.
	UpgradeSeen bool `json:"upgradeSeen,omitempty"`
	// ConstitutionDigest is the SHA-256 of the constitution in force, in hex.
	ConstitutionDigest string `json:"constitutionDigest,omitempty"`

	Nodes      []NodeStatus `json:"nodes,omitempty"`
	Conditions []Condition  `json:"conditions,omitempty"`
	Release    string       `json:"release,omitempty"`
	// UnfinishedUpgrade is the release of an upgrade that has failed with CodeOnlyCopy. It ends when the old node has left.
	UnfinishedUpgrade string `json:"unfinishedUpgrade,omitempty"`
	// OldReleases has the releases whose nodes have reported a version that is too old. An image does not tell its
	// version, so without this record a recovery would start the same release again.
	OldReleases []string `json:"oldReleases,omitempty"`
	// Reboot is nil unless the service is open and its nodes have told.
	Reboot *Reboot `json:"reboot,omitempty"`
	// Waiting is nil unless a recovery waits for members or their keepers.
	Waiting *Waiting `json:"waiting,omitempty"`
	// Retention is nil unless members have voted for it. The condition HistoryErased tells people.
	Retention *Retention `json:"retention,omitempty"`
	// IntendedNodes is the number of an attached network's seats, or else of its voters.
	IntendedNodes int `json:"intendedNodes,omitempty"`
	// NextOrdinal is the first node ordinal that was never used.
	NextOrdinal int `json:"nextOrdinal,omitempty"`

	// CommittedSeqno is the last commit that was seen. It stays while no node runs, and shows what the backups lack.
	CommittedSeqno uint64 `json:"committedSeqno,omitempty"`
	// LastBackup is the newest backup that is not known to be damaged or gone.
	LastBackup *BackupRecord `json:"lastBackup,omitempty"`
	// LastWholeBackup is the time of the last backup that is not continuous; zero if there is none.
	// The schedule goes by it until the store has been checked.
	LastWholeBackup time.Time `json:"lastWholeBackup,omitzero"`
	// RestoredBy is the ID of the operation that restored the network from a backup, or "".
	RestoredBy string `json:"restoredBy,omitempty"`
	// SetAside: a restore in place has set disks aside, and the driver has not been told yet to keep them.
	SetAside bool `json:"setAside,omitempty"`
	// ObservedRevision is the last Network.Revision that this status takes into account.
	ObservedRevision int64 `json:"observedRevision,omitempty"`
	// ObservedAt is when the nodes were last found in this state; see Freshness. Releases up to 0.3.0
	// did not record it.
	ObservedAt time.Time `json:"observedAt,omitzero"`
}

// Identity is an earlier service certificate of a network.
type Identity struct {
	Certificate string `json:"certificate"` // PEM
	// From and Until are the period in which the server saw this identity. They are zero if it is
	// known only from a restored ledger.
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// KeptUpTo is the last entry of this service that the present ledger has too, or 0 if that is not known.
	KeptUpTo uint64 `json:"keptUpTo,omitempty"`
}

// ServiceKey returns the name of the key in a service's certificate, or "" for an invalid one.
func ServiceKey(certificate string) string {
	cert, err := identity.ParseCertPEM([]byte(certificate))
	if err != nil {
		return ""
	}
	return identity.ServiceKID(cert.PublicKey)
}

// Lineage returns the keys of all services in the network's history, also of those from which it was restored.
// A missing certificate gives "", so the list is never empty, and a caller cannot take it for an unknown network's.
func (s Status) Lineage() []string {
	keys := append([]string{ServiceKey(s.ServiceCertificate)}, s.Inherited...)
	for _, previous := range s.PreviousIdentities {
		keys = append(keys, ServiceKey(previous.Certificate))
	}
	return keys
}

// OwnServices returns the keys of the services that the network has run itself. A restored network
// also knows those of its source, but their later data is not its own.
func (s Status) OwnServices() []string {
	keys := []string{ServiceKey(s.ServiceCertificate)}
	for _, previous := range s.PreviousIdentities {
		if !previous.From.IsZero() {
			keys = append(keys, ServiceKey(previous.Certificate))
		}
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" || slices.Contains(s.Inherited, key) })
}

// RanSince returns when the network began to run the service with a key. It is zero if that is not known.
func (s Status) RanSince(key string) time.Time {
	since := s.MadeAt
	for _, previous := range s.PreviousIdentities {
		if ServiceKey(previous.Certificate) == key {
			return previous.From
		}
		since = cmp.Or(previous.Until, since)
	}
	return since
}

// Leak records a service whose keys a foreign node knows: a node that this server did not start.
type Leak struct {
	Certificate string `json:"certificate"` // of the service, PEM
	Node        string `json:"node"`        // the first such node, for users
}

// Values of NodeStatus.Role.
const (
	RolePrimary = "Primary"
	RoleBackup  = "Backup"
	RoleReader  = "Reader"
	RoleLearner = "Learner"
	RolePending = "Pending"
	RoleRetired = "Retired"
	RoleNone    = "None"
)

// Values of NodeStatus.Health.
const (
	HealthOk          = "Ok"
	HealthReplacement = "NeedsReplacement"
	HealthUnknown     = "Unknown"
)

// NodeStatus is the observed state of a node.
type NodeStatus struct {
	Ordinal int    `json:"ordinal"` // never used twice in one network
	NodeID  string `json:"nodeId,omitempty"`
	Zone    string `json:"zone,omitempty"`
	Address string `json:"address,omitempty"` // host:port for clients
	Release string `json:"release,omitempty"`
	PID     int    `json:"pid,omitempty"`
	// Seat and Host, the ID of the seat's host, are set only in an attached network. A seat keeps its ordinal.
	Seat string `json:"seat,omitempty"`
	Host string `json:"host,omitempty"`

	// Reader: the node is a read replica, which never votes. Its Role is RoleReader once it gets the ledger.
	Reader bool   `json:"reader,omitempty"`
	Role   string `json:"role,omitempty"`
	Health string `json:"health,omitempty"`
	Reason string `json:"reason,omitempty"` // why Health is not Ok

	View  uint64 `json:"view,omitempty"`
	Seqno uint64 `json:"seqno,omitempty"`
	// LedgerFrom is the entry from which on the node's ledger has no gap. While the node fetches earlier
	// entries, the value does not change until the ledger is whole, which is 1.
	LedgerFrom uint64 `json:"ledgerFrom,omitempty"`
	// LedgerDamaged is true while a ledger file on the node's disk is missing or damaged. The node still serves,
	// so its Health can be Ok.
	LedgerDamaged bool `json:"ledgerDamaged,omitempty"`

	CertificateNotAfter time.Time       `json:"certificateNotAfter,omitzero"`
	Evidence            json.RawMessage `json:"evidence,omitempty"` // the node's response to /node/quotes/self
}

// BackupRecord describes a backup.
type BackupRecord struct {
	Share      string    `json:"share"` // its name in the store: <network>-<time>
	Target     string    `json:"target,omitempty"`
	At         time.Time `json:"at"`
	View       uint64    `json:"view,omitempty"`
	Seqno      uint64    `json:"seqno,omitempty"` // the last transaction in it
	SizeBytes  int64     `json:"sizeBytes,omitempty"`
	Network    string    `json:"network,omitempty"`   // resource ID of its network
	Region     string    `json:"region,omitempty"`    // where it may be restored; "" for anywhere
	Continuous bool      `json:"continual,omitempty"` // a continuous backup, which grows with the ledger
	VerifiedAt time.Time `json:"verifiedAt,omitzero"`
	// AsOf is set for a backup that was deleted or overwritten. Its bucket has it as of this time.
	AsOf time.Time `json:"asOf,omitzero"`
	// LedgerType is that of Desired, as the manifest says.
	LedgerType string `json:"ledgerType,omitempty"`
	// AfterReboot is that of Desired, as the manifest says. It is not stored.
	AfterReboot reboot.Choice `json:"-"`
	// Service is the key of the service that the backup's manifest names. It is not stored.
	Service string `json:"-"`
	// Damage is what a check has found wrong with the backup, or "".
	Damage string `json:"damage,omitempty"`
	// NoRecoveryShares: the service was not open yet, so nobody could open a restored one.
	NoRecoveryShares bool `json:"noRecoveryShares,omitempty"`
	// ExpiresAt is set for the final backup of a deleted network. The server deletes that backup then.
	ExpiresAt time.Time `json:"expiresAt,omitzero"`
	// Erased is the entry up to which retention has erased the backup, as the manifest says. It is not stored.
	Erased uint64 `json:"-"`

	// Only the lists of the API have the following.

	// NetworkDeleted: the backup's network was deleted. A later network may have its name.
	NetworkDeleted bool `json:"networkDeleted,omitempty"`
	// NetworkAttached: that deleted network was attached, so only its hosts can restore the backup.
	NetworkAttached bool `json:"networkAttached,omitempty"`
	// BlocksErasure: the backup may have what members have voted to erase.
	BlocksErasure bool `json:"blocksErasure,omitempty"`
	// RestoreWarning says what a restore would undo of the members' retention, or is "".
	RestoreWarning string `json:"restoreWarning,omitempty"`
}

// Postdated reports whether a stored time lies in the future, so that its age is not known. The clock was
// ahead then, or is behind now. A minute is allowed, because the clocks of two machines differ.
func Postdated(at, now time.Time) bool { return at.Sub(now) > time.Minute }

// Restorable reports whether b is a backup of which nothing is known that would make a restore fail.
func (b BackupRecord) Restorable() bool {
	return b.Share != "" && b.Damage == "" && !b.NoRecoveryShares
}
