package provision

import (
	"time"

	"synod/internal/managed/model"
)

// StepKind names the action of a step.
type StepKind string

// The kinds of steps.
const (
	StepStart       StepKind = "StartNode"           // start a node: NodeKind, Zone, Release
	StepDiscard     StepKind = model.StepDiscardNode // stop a node that is not in the network, and remove its files
	StepActivate    StepKind = "ActivateOperator"    // the operator acknowledges the service's state and becomes active
	StepTrust       StepKind = "TrustNode"           // a Pending node becomes Trusted
	StepRetire      StepKind = "RetireNode"          // remove_node
	StepForget      StepKind = "ForgetNode"          // remove a retired node that the others no longer depend on, and its row in the table
	StepOpen        StepKind = "OpenService"         // open a new service
	StepReopen      StepKind = "ReopenService"       // open a recovered service whose only recovery share is the operator's
	StepShare       StepKind = "SubmitShare"         // submit the operator's recovery share
	StepRenew       StepKind = "RenewCertificates"   // renew those of the service and of all nodes
	StepApprove     StepKind = "ProposeRelease"      // ask members to let a release join
	StepMark        StepKind = "MarkNode"            // record that a node has to be replaced
	StepDisallow    StepKind = "DisallowOldRelease"  // remove the replaced release from the join policy
	StepEndpoint    StepKind = "OpenEndpoint"
	StepPause       StepKind = "StopNodes"            // stop all nodes in order, and keep their files
	StepTakeDown    StepKind = "RemoveNetwork"        // remove everything that belongs to the network
	StepFetch       StepKind = "FetchBackup"          // copy a backup to this machine, and verify it
	StepAdopt       StepKind = "AdoptBackup"          // replace the network's state with the backup
	StepSetAside    StepKind = model.StepSetAsideNode // stop a node whose data a backup replaces, and keep its files
	StepDropAside   StepKind = "RemoveOldDisks"       // remove these files
	StepWait        StepKind = "Wait"                 // Reason names the cause
	StepWaitMembers StepKind = "WaitForMembers"
	StepFail        StepKind = "Fail" // the operation cannot succeed; Message has the cause
)

// Step is one action that brings a network closer to its desired state.
type Step struct {
	Kind     StepKind
	Ordinal  int    // number of the node that the step changes; -1 if there is none
	NodeID   string // ID of this node in the network
	NodeKind Kind   // of StepStart
	Zone     string
	Release  string
	Reader   bool // the node, or the endpoint, is for readers
	// Reason is a word and Message a sentence; users see both.
	Reason, Message string
	// Background marks a step that does not keep the network from its desired state.
	Background bool
	// Save: before a step removes a node's disk, it saves the ledger files for the other nodes.
	Save bool
	// History is for the new node of StepStart; see Join.
	History *History
	// Placement is for the new node of StepStart, if a voter moves.
	Placement *Placement
}

// Service is the state that a network reports.
type Service struct {
	Known       bool   // a node has answered
	Status      string // Opening, Open, Recovering, WaitingForRecoveryShares
	Certificate string // PEM
	NotAfter    time.Time
	Primary     string   // node ID, "" while there is none
	Voters      []string // node IDs
	// Readers are the IDs of the readers that get the ledger; nil if the release has no readers.
	Readers []string
	// Allowed is the code that may join; empty if the join policy was not read.
	Allowed Code
	// Holders is the number of members with a recovery key, ActiveHolders the number
	// of active ones. The service opens when ActiveHolders reaches Threshold.
	Holders, ActiveHolders, Threshold int
	// OperatorHolds: the operator has a recovery share. ShareSent: it has submitted
	// the share for the current recovery.
	OperatorHolds, ShareSent bool
	// Resumes: the service resumes from sealed secrets, and opens automatically.
	Resumes bool
}

// NodeView is a node as its driver and the network see it.
type NodeView struct {
	Node
	Status    string // in the network: Pending, Trusted, Retired, or "" if it is not there
	Removable bool   // Retired, and no longer part of the consensus
	// Silent: the primary has not heard from the node for too long, or the node does
	// not answer.
	Silent bool
	// Mute is the time for which a running node has not answered this server.
	Mute time.Duration
	// LastError is the error of the last request to the node, "" if it was answered or none was sent.
	LastError string
	// Serves: the node is a reader that answers, and hears from a primary.
	Serves bool
	// Drains: the node ends its clients' sessions itself when it leaves.
	Drains bool
	// DiskFull: the node writes nothing until its disk has free space.
	DiskFull bool
	// CertificateNotAfter is the end of its certificate's validity; zero if unknown.
	CertificateNotAfter time.Time
	View, Seqno         uint64
	// Refused: the join policy does not allow the node's code or firmware any more.
	Refused bool
	// LedgerFrom is the entry from which on the node's ledger has no gap; 0 if unknown. Fetching: the
	// node may still get earlier entries from other nodes.
	LedgerFrom uint64
	Fetching   bool
}

// Observed is the observed state of a network.
type Observed struct {
	Now time.Time
	// Fresh: the create has not succeeded yet, so the network has no data to keep.
	Fresh bool
	// Local: the nodes' disks are on this machine.
	Local bool
	Nodes []NodeView // those of the driver, by ordinal
	// Machines are those of a SpreadingDriver.
	Machines []Machine
	// Lost are this server's nodes that the network lists, but the driver does not.
	Lost []NodeView
	// Foreign are nodes in the network that this server did not start.
	Foreign []foreign
	// Leaked is the foreign node that knows the service's present keys, "" if none does.
	Leaked  string
	Service Service
	// Operator is the operator's status as a member: "", Accepted, Active.
	Operator string
	// EndpointOpen: the network's endpoint is open. EndpointServes: it answers with the
	// service certificate.
	EndpointOpen, EndpointServes bool
	EndpointError                string // why it could not be opened; users see this
	// ReadersOpen: the endpoint that leads to the readers is open.
	ReadersOpen bool
	// ExportsLogs: the nodes' log lines are exported. LogsError is the reason why the
	// receiver does not accept them.
	ExportsLogs bool
	LogsError   string
	// OpenRefused: the constitution lets only members open the service.
	OpenRefused bool
	// Target is the release that nodes should run, and TargetCode what they prove.
	// TargetKnown: the server has this release. Approving: a proposal to allow it is open.
	Target                 string
	TargetCode             Code
	TargetKnown, Approving bool
	// Recovering is the time when a user requested a recovery, because the majority is lost
	// for good; zero without such a request. Leaderless is the time without a primary.
	Recovering time.Time
	Leaderless time.Duration
	// Runs is the release from before the current upgrade, if the server has it. A recovery
	// starts this release unless the upgrade had replaced all nodes, because members may not
	// have allowed the new one.
	Runs string
	// Restoring: a backup will replace the network's state. Staged: the backup is copied to
	// this machine and verified.
	Restoring, Staged bool
	// Restored: the backup has replaced the state. Only members have to act now, and the
	// restore does not wait for them.
	Restored bool
	// SetAside: the disks from before a restore in place still exist.
	SetAside bool
	// KeptReason and KeptMessage are the result of Driver.KeptDisks.
	KeptReason, KeptMessage string
	// Upgrading: an upgrade is running. It ends when only its release may join.
	Upgrading bool
}
