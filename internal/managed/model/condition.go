package model

import (
	"encoding/json"
	"slices"
	"time"

	"synod/internal/store/tables"
)

// Types of conditions.
const (
	ConditionAvailable         = "Available"
	ConditionProgressing       = "Progressing"
	ConditionDegraded          = "Degraded"
	ConditionCertsValid        = "CertsValid"
	ConditionBackupRecent      = "BackupRecent"
	ConditionQuorumAtRisk      = "QuorumAtRisk"
	ConditionUpgradeAvailable  = "UpgradeAvailable"
	ConditionWaitingForMembers = "WaitingForMembers"
	// ConditionBackupOffServer exists, and is False, while the store of a network's schedule is on the server's own disk.
	// On Kubernetes, it is False while the network has no schedule.
	ConditionBackupOffServer = "BackupOffServer"
	// ConditionLogsExported exists only while the server exports nodes' log lines.
	ConditionLogsExported = "LogsExported"
	// ConditionNodesAllowed is False while the join policy would refuse a node that runs, for example
	// because members raised the minimum version of the firmware.
	ConditionNodesAllowed = "NodesAllowed"
	// ConditionForeignNodes exists once a network has had nodes that this server did not start. It
	// is True until they are removed and the keys that they know are replaced.
	ConditionForeignNodes = "ForeignNodes"
	// ConditionLedgerWhole is False while a voting node lacks the ledger from before it joined, or a node
	// has a damaged ledger file.
	ConditionLedgerWhole = "LedgerWhole"
	// ConditionDisksDurable exists once a network has had a node whose files would not outlast it. It is
	// False until no such node is left.
	ConditionDisksDurable = "DisksDurable"
	// ConditionDisksKept exists, and is True, while kept disks may have data that the network lacks.
	ConditionDisksKept = "DisksKept"
	// ConditionHistoryErased exists once members have voted for retention. Its message says up to where deleted
	// rows are gone, or the copy that still has them.
	ConditionHistoryErased = "HistoryErased"
	// ConditionHistoryProven exists for attached networks. It is False for good once the service has lost committed
	// transactions, or has shown two histories.
	ConditionHistoryProven = "HistoryProven"
	// ConditionStalled exists, and is True, while a step keeps failing. Its message has the last error.
	// See also ReasonReleaseTooOld.
	ConditionStalled = "Stalled"
	// ConditionJobsFailing exists, and is True, while a job of the application fails.
	ConditionJobsFailing = "JobsFailing"
	// ConditionBatchesRefused exists, and is True, for some minutes after a ledger has refused a shipper's batch.
	ConditionBatchesRefused = "BatchesRefused"
	// ConditionCredentialsEnding exists, and is True, while a credential ends soon that the server cannot renew.
	// Its reason is that of the most urgent ending.Warning.
	ConditionCredentialsEnding = "CredentialsEnding"
	// ConditionAddressOutdated exists, and is True, until all nodes have certificates for the network's hosts.
	ConditionAddressOutdated = "AddressOutdated"
	// ConditionStoreFull exists, and is True, while the nodes refuse writes that add data.
	ConditionStoreFull = "StoreFull"
	// ConditionMemoryLow and ConditionDiskLow exist, and are True, while the state or a disk is nearly full, or
	// soon will be. With ReasonOvercommitted, the first can also be False.
	ConditionMemoryLow = "MemoryLow"
	ConditionDiskLow   = "DiskLow"
	// ConditionConfidential exists if the nodes are machines of a measured image. It is False while one of
	// them is virtual.
	ConditionConfidential = "Confidential"
	// ConditionMembersInControl exists for ledgers, which Azure's clients create without members or recovery
	// keys. It is False while nobody can vote, or the operator can recover the service alone.
	ConditionMembersInControl = "MembersInControl"
	// ConditionOperatorInApplications exists, and is True, while applications see an operator as a member.
	ConditionOperatorInApplications = "OperatorInApplications"
	// ConditionSuccessionMissing exists, and is True, until a majority of the members has signed a recovered service's key.
	ConditionSuccessionMissing = "SuccessionMissing"
	// ConditionSurvivesReboot exists if the founder has chosen keepers or sealed resume. It is False while that
	// choice would not hold.
	ConditionSurvivesReboot = "SurvivesReboot"
)

// Reasons of ConditionSurvivesReboot while it is False.
const (
	ReasonKeepersPending    = "KeepersPending" // the network is new, and its members have not set up enough keepers yet
	ReasonKeepersNotReady   = "KeepersNotReady"
	ReasonSealingNotAllowed = "SealingNotAllowed"
	ReasonNotSealed         = "NotSealed"
)

// Reasons of ConditionAddressOutdated.
const (
	ReasonMoving  = "Moving" // the server replaces the nodes, and no person is needed
	ReasonBlocked = "Blocked"
)

// Reasons of ConditionCredentialsEnding with which no data is lost. They must not fail the operator's health
// checks: they are up to users and members, and among many users, some certificate always ends soon.
const (
	ReasonUsers        = "Users"
	ReasonIssuerBundle = "IssuerBundle"
)

// ReasonKeepers is the reason of ConditionProgressing while a recovery waits for keepers, and no person is needed.
const ReasonKeepers = "Keepers"

// Reasons of ConditionDisksKept.
const (
	ReasonNotRead      = "NotRead"      // a recovery has continued without the disks
	ReasonSuspect      = "Suspect"      // a recovery cannot use them whole, and has not put them away yet
	ReasonReplaced     = "Replaced"     // a user has given them up, by a restore in place
	ReasonStartedEmpty = "StartedEmpty" // they are of a deleted network with the same name
	ReasonUnclaimed    = "Unclaimed"    // they are volumes of Kubernetes whose claims were deleted
)

// RecoveryWarning is what users read before they recover a network.
const RecoveryWarning = `Committed transactions can be lost: the service continues without those that are
only on disks that cannot be read now. Such disks are kept until you delete them.`

// FoundDisksWarning is what users must check before they recover a network that reports ReasonDisksFound.
const FoundDisksWarning = `Go on only if the disks are the newest copy, and their service runs nowhere else.
An old copy lacks the later transactions, and beside a running original there
would be two services with different data.`

// SealedResumeWarning corrects what users expect of a recovery: that members check it.
const SealedResumeWarning = `If members have allowed sealed resume, no member is asked. The service opens by
itself with its earlier certificate, and the transactions that the disks lack
are lost, even committed ones.`

// ReasonFetching is the reason of ConditionLedgerWhole while nodes fetch what they lack.
const ReasonFetching = "Fetching"

// ReasonLedgerDamaged is the reason of ConditionLedgerWhole while a node has a damaged or missing ledger file.
const ReasonLedgerDamaged = "Damaged"

// ReasonQuorumLost is the reason of ConditionAvailable while too few voting nodes are left to
// commit a transaction.
const ReasonQuorumLost = "QuorumLost"

// Reasons of ConditionAvailable while a network whose record was lost or restored waits for a person.
const (
	ReasonDisksFound = "DisksFound" // it has disks that this record has not started
	ReasonStatusLost = "StatusLost" // it has no disks either
)

// HasFoundDisks reports whether the network waits for a person to recover it from the disks that it has found.
func (s Status) HasFoundDisks() bool {
	return Network{Status: s}.Condition(ConditionAvailable).Reason == ReasonDisksFound
}

// ReasonTooFewVoters is the reason of ConditionAvailable while writes wait until most of the intended nodes vote.
const ReasonTooFewVoters = "TooFewVoters"

// ReasonDiskFull is the reason of ConditionDegraded while a node's disk is full, and of
// ConditionAvailable while too few nodes have free space to commit a transaction.
const ReasonDiskFull = "DiskFull"

// ReasonPartsPaused is the reason of ConditionDegraded while a part of a node, such as an index, waits for
// a shortage to end.
const ReasonPartsPaused = "PartsPaused"

// ReasonOvercommitted is the reason of ConditionMemoryLow while the nodes of a machine may use more memory than it has.
const ReasonOvercommitted = "Overcommitted"

// ReasonNodesStalled is like ReasonDiskFull, for nodes that respond but store no new entries.
const ReasonNodesStalled = "NodesStalled"

// Reasons of ConditionQuorumAtRisk while the loss of one machine or zone would stop the writes.
const (
	ReasonOneMachine = "OneMachine"
	ReasonOneZone    = "OneZone"
	// ReasonTwoZones is ReasonOneZone for a network that has only two zones, so that no move can help.
	ReasonTwoZones = "TwoZones"
)

// ReasonPaused is the reason of ConditionAvailable while a network is paused.
const ReasonPaused = "Paused"

// ReasonOperatorApproval is the reason of ConditionWaitingForMembers until members have added this server's operator.
const ReasonOperatorApproval = "OperatorApproval"

// StepActivateOperator is the step in which the operator becomes active, and the reason of ConditionProgressing meanwhile.
const StepActivateOperator = "ActivateOperator"

// notOpenPrefix precedes the status of the service in a reason.
const notOpenPrefix = "Service"

// ReasonOpening is the reason of ConditionAvailable while members have not opened a new service yet.
const ReasonOpening = notOpenPrefix + string(tables.ServiceOpening)

// ReasonNotOpen returns the reason of ConditionAvailable for a service with a status other than open.
func ReasonNotOpen(status tables.ServiceStatus) string { return notOpenPrefix + string(status) }

// IsRecovering reports whether a reason of ConditionAvailable is a step of a recovery.
func IsRecovering(reason string) bool {
	return reason == ReasonNotOpen(tables.ServiceRecovering) || reason == ReasonNotOpen(tables.ServiceWaitingForRecoveryShares)
}

// Reasons of ConditionBackupRecent while a network is too new to have a restorable backup.
const (
	ReasonNoRecoveryShares = "NoRecoveryShares"
	ReasonFirstBackup      = "FirstBackupPending"
)

// EverServed reports whether the network has a service certificate, which its first node creates.
func (n Network) EverServed() bool { return n.Status.ServiceCertificate != "" }

// Condition returns the condition of a type, or a zero Condition if the network does not have it.
func (n Network) Condition(kind string) Condition {
	for _, c := range n.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return Condition{}
}

// Condition is one aspect of the state of a network.
type Condition struct {
	Type    string    `json:"type"`
	Status  string    `json:"status"` // True, False or Unknown
	Reason  string    `json:"reason,omitempty"`
	Message string    `json:"message,omitempty"`
	Since   time.Time `json:"since"`
	// Forecast: the message says how many days are left.
	Forecast bool `json:"forecast,omitempty"`
	// Severity is not stored: the store sets it when it reads the condition.
	Severity string `json:"severity,omitempty" enum:"Ok,Info,Warning,Error"`
}

// Values of Condition.Severity, from the lowest.
const (
	SeverityOk      = "Ok"      // nothing to report
	SeverityInfo    = "Info"    // worth knowing; the network is healthy
	SeverityWarning = "Warning" // a person has to act, now or soon
	SeverityError   = "Error"   // the network does not serve, or may lose data or secrets
)

// Severities are the values of Condition.Severity, from the lowest.
var Severities = []string{SeverityOk, SeverityInfo, SeverityWarning, SeverityError}

// notable has, for each condition, the status that needs attention, and its severity.
var notable = map[string]struct{ status, severity string }{
	ConditionAvailable:         {"False", SeverityError},
	ConditionCertsValid:        {"False", SeverityError},
	ConditionDisksDurable:      {"False", SeverityError},
	ConditionForeignNodes:      {"True", SeverityError},
	ConditionHistoryProven:     {"False", SeverityError},
	ConditionQuorumAtRisk:      {"True", SeverityError},
	ConditionStoreFull:         {"True", SeverityError},
	ConditionAddressOutdated:   {"True", SeverityWarning},
	ConditionBackupRecent:      {"False", SeverityWarning},
	ConditionBatchesRefused:    {"True", SeverityWarning},
	ConditionCredentialsEnding: {"True", SeverityWarning},
	ConditionDegraded:          {"True", SeverityWarning},
	ConditionDiskLow:           {"True", SeverityWarning},
	ConditionDisksKept:         {"True", SeverityWarning},
	ConditionJobsFailing:       {"True", SeverityWarning},
	ConditionLedgerWhole:       {"False", SeverityWarning},
	ConditionLogsExported:      {"False", SeverityWarning},
	ConditionMembersInControl:  {"False", SeverityWarning},
	ConditionMemoryLow:         {"True", SeverityWarning},
	ConditionNodesAllowed:      {"False", SeverityWarning},
	ConditionStalled:           {"True", SeverityWarning},
	ConditionSurvivesReboot:    {"False", SeverityWarning},
	ConditionWaitingForMembers: {"True", SeverityWarning},
	ConditionBackupOffServer:   {"False", SeverityInfo},
	ConditionConfidential:      {"False", SeverityInfo},
	ConditionProgressing:       {"True", SeverityInfo},
	ConditionUpgradeAvailable:  {"True", SeverityInfo},

	// These are up to the members. The network serves as before, so they must not fail the operator's health checks.
	ConditionOperatorInApplications: {"True", SeverityInfo},
	ConditionSuccessionMissing:      {"True", SeverityInfo},
}

// Rate sets the severity of c. A network that is being created or is paused does not serve
// because its user wants that. ConditionWaitingForMembers tells of one that members have to open.
func (c *Condition) Rate(provisioningState string) {
	known, ok := notable[c.Type]
	switch {
	case c.Type == ConditionBackupRecent && c.Status == "Unknown": // a store that hangs must raise the alert
		c.Severity = SeverityWarning
	case c.Type == ConditionBackupRecent && (c.Reason == ReasonNoRecoveryShares || c.Reason == ReasonFirstBackup):
		c.Severity = SeverityInfo
	case c.Type == ConditionHistoryErased: // people want to read it whatever it says
		c.Severity = SeverityInfo
	case c.Type == ConditionAvailable && c.Status == "Unknown", c.Type == ConditionHistoryProven && c.Reason == ReasonNotProven:
		c.Severity = SeverityWarning
	case !ok || c.Status != known.status:
		c.Severity = SeverityOk
	case c.Type == ConditionAvailable && c.Reason == ReasonDisksFound:
		c.Severity = SeverityError
	case c.Type == ConditionAvailable && (c.Reason == ReasonPaused || c.Reason == ReasonOpening || provisioningState == StateCreating):
		c.Severity = SeverityInfo
	case c.Type == ConditionLedgerWhole && c.Reason == ReasonFetching, c.Type == ConditionQuorumAtRisk && c.Reason == ReasonTwoZones:
		c.Severity = SeverityInfo
	case c.Type == ConditionSurvivesReboot && c.Reason == ReasonKeepersPending, c.Type == ConditionDisksKept && c.Reason == ReasonReplaced:
		c.Severity = SeverityInfo
	case c.Type == ConditionCredentialsEnding && (c.Reason == ReasonUsers || c.Reason == ReasonIssuerBundle):
		c.Severity = SeverityInfo
	case c.Type == ConditionAddressOutdated && c.Reason == ReasonMoving:
		c.Severity = SeverityInfo
	case c.Type == ConditionLedgerWhole && c.Reason == ReasonLedgerDamaged:
		c.Severity = SeverityError
	case c.Type == ConditionQuorumAtRisk && (c.Reason == ReasonOneMachine || c.Reason == ReasonOneZone):
		c.Severity = SeverityWarning
	default:
		c.Severity = known.severity
	}
}

// NeedsAction reports whether the severity of c asks a person to act.
func (c *Condition) NeedsAction() bool {
	return c.Severity == SeverityWarning || c.Severity == SeverityError
}

// readStatus decodes a stored status, and sets the severities.
func readStatus(text string, s *Status) error {
	if err := json.Unmarshal([]byte(text), s); err != nil {
		return err
	}
	for i := range s.Conditions {
		s.Conditions[i].Rate(s.ProvisioningState)
	}
	return nil
}

// storedStatus encodes a status for the store.
func storedStatus(s Status) (string, error) {
	s.Conditions = slices.Clone(s.Conditions)
	for i := range s.Conditions {
		s.Conditions[i].Severity = "" // readStatus sets it again
	}
	text, err := json.Marshal(s)
	return string(text), err
}
