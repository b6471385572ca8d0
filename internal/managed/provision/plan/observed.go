package plan

import (
	"cmp"
	"slices"
	"time"

	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/internal/managed/provision/release"
	"synod/internal/node/nodewire"
	"synod/internal/node/nodewire/erasure"
	"synod/internal/node/nodewire/headroom"
	"synod/internal/store/tables"
)

// LedgerFrom returns the entry from which on the running nodes together have the ledger; 0 if unknown.
func (o *Observed) LedgerFrom() (first uint64) {
	for _, n := range o.Nodes {
		switch {
		case !n.Alive || n.Status == "" || n.Removable || n.Reader && n.LedgerFrom == 0:
		case n.LedgerFrom == 0:
			return 0
		case first == 0 || n.LedgerFrom < first:
			first = n.LedgerFrom
		}
	}
	return first
}

// PrimaryAddress returns the address of the primary for clients, or "" if there is none.
func (o *Observed) PrimaryAddress() string {
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary && n.Alive {
			return n.Address
		}
	}
	return ""
}

// JoinAddress returns the address of the primary for joining nodes, or "" if there is none.
func (o *Observed) JoinAddress() string {
	for _, n := range o.Nodes {
		if n.NodeID == o.Service.Primary && n.Alive {
			return cmp.Or(n.JoinAddress, n.Address)
		}
	}
	return ""
}

// StartedBeforeRecovery reports whether a node started before the recovery was requested.
// The recovery replaces such nodes; it starts its own later.
func (o *Observed) StartedBeforeRecovery(n NodeView) bool {
	return n.StartedAt.Before(o.Recovering)
}

// HasBegun reports whether the primary has its own row. Until then, the tables of a recovering node describe the service before.
func (o *Observed) HasBegun() bool {
	return slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.NodeID == o.Service.Primary && n.Status != "" })
}

// QuorumLost reports whether too few voting nodes are left to commit a transaction.
func (o *Observed) QuorumLost() bool {
	return o.alive(o.Service.Voters)*2 <= len(o.Service.Voters)
}

// allUnresponsive reports whether nodes of a network run, but none has responded for SilentAfter.
func (o *Observed) allUnresponsive() bool {
	runs := func(n NodeView) bool { return n.Alive }
	return !o.Fresh && slices.ContainsFunc(o.Nodes, runs) && !slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return runs(n) && n.Unresponsive < SilentAfter })
}

// alive counts the voters that run and respond.
func (o *Observed) alive(voters []string) int {
	count := 0
	for _, id := range voters {
		// A node that this server did not start counts as alive: nothing shows that it is dead.
		dead := func(n NodeView) bool { return n.NodeID == id && (!n.Alive || n.Silent) }
		if !slices.ContainsFunc(o.Nodes, dead) && !slices.ContainsFunc(o.Lost, func(n NodeView) bool { return n.NodeID == id }) {
			count++
		}
	}
	return count
}

// ReaderAddresses returns the addresses of the read replicas that should get clients.
func (o *Observed) ReaderAddresses() (addresses []string) {
	for _, n := range o.Nodes {
		if n.Serves && n.Status == tables.NodeTrusted && n.stores() {
			addresses = append(addresses, n.Address)
		}
	}
	return addresses
}

const (
	// SilentAfter is how long a node may respond to neither this server nor the primary before it
	// counts as lost.
	SilentAfter = 10 * time.Second
	// stalledMax is the StalledAlone after which a node is replaced. It outlasts the failover of a network disk.
	stalledMax = 2 * time.Minute
	// RecoverGrace is how long a node that reads its ledger or loads its snapshot may show no progress
	// before its silence counts.
	RecoverGrace = 10 * time.Minute
)

// Service is the state that a network reports.
type Service struct {
	Known       bool // a node has responded
	Status      tables.ServiceStatus
	Certificate string // PEM
	Key         string // of the certificate, as model.ServiceKey returns it
	NotBefore   time.Time
	NotAfter    time.Time
	Primary     string   // node ID, "" while there is none
	Voters      []string // node IDs
	// Origin is the service's first entry, or that of its last recovery or resume.
	Origin uint64
	// Recovers is the certificate of the last service in the ledger, PEM; "" unless a recovery is under way.
	Recovers string
	// Readers are the IDs of the read replicas that get the ledger.
	Readers []string
	// Allowed is the code that may join; empty if the join policy was not read.
	Allowed release.Code
	// AllowedPending: at the end of an upgrade, that policy is not known to be committed.
	AllowedPending bool
	// Members is the number of members, with the operator; 0 if they were not read.
	Members int
	// Holders is the number of members with a recovery key, ActiveHolders the number
	// of active ones. The service opens when ActiveHolders reaches Threshold.
	Holders, ActiveHolders, Threshold int
	// OperatorHolds: the operator has a recovery share. ShareSent: it has submitted
	// the share for the current recovery.
	OperatorHolds, ShareSent bool
	// SharesEnough: the recovery needs no further share. SharesMissing has the holders who have sent none.
	SharesEnough  bool
	SharesMissing []string
	// CannotOpen says why nobody can open the recovered service, and what to do instead; usually "".
	CannotOpen string
	// NotAdmitted: the recovering node says that the join policy of its ledger does not admit it. It is read only if OperatorHolds.
	NotAdmitted bool
	// Resumes: the service resumes from sealed secrets, and opens automatically.
	Resumes bool
	// WritesWait is nil if enough nodes vote.
	WritesWait *nodewire.WritesWait
}

// NodeView is a node as its driver and the network see it.
type NodeView struct {
	driver.Node
	Status    tables.NodeStatus // "" if the network does not list the node
	Removable bool              // Retired, and no longer part of the consensus
	// Found: its disk may have a ledger that this record of the network has not started.
	Found bool
	// Silent: the primary has not heard from the node for too long, or the node does
	// not respond.
	Silent bool
	// Unresponsive is the time for which a running node has not responded to this server.
	Unresponsive time.Duration
	// Missed is the number of consecutive requests that got no response.
	Missed int
	// LastError is the error of the last request to the node, "" if it got a response or none was sent.
	LastError string
	// Serves: the node is a read replica that responds, and hears from a primary.
	Serves bool
	// DiskFull: the node writes nothing until its disk has free space.
	DiskFull bool
	// Stalled: the node responds to this server or the primary, but the primary says that it stores no new entries.
	Stalled bool
	// StalledAlone is for how long it has been stalled while the network could commit without it.
	StalledAlone time.Duration
	// NoFreeSpace: its disk has no room left. An idle node reports DiskFull only after a write has failed.
	NoFreeSpace bool
	// CertificateNotBefore is the start of its certificate's validity; zero if unknown.
	CertificateNotBefore time.Time
	// CertificateNotAfter is the end of its certificate's validity; zero if unknown.
	CertificateNotAfter time.Time
	View, Seqno         uint64
	// Hosts are the names and addresses in its certificate; nil if unknown.
	Hosts []string
	// Refused: the join policy does not allow the node's code or firmware any more.
	Refused bool
	// LedgerFrom is the entry from which on the node's ledger has no gap; 0 if unknown. Fetching: the
	// node may still get earlier entries from other nodes.
	LedgerFrom uint64
	Fetching   bool
	// LedgerDamaged: the node has found a damaged or missing ledger file. LedgerScrubbed: it has checked them all.
	LedgerDamaged, LedgerScrubbed bool
	// RefusedBatchStatus is the HTTP status with which the node has lately refused a shipper's batch, or 0.
	RefusedBatchStatus int
	// TooOld: its release is too old for this server.
	TooOld bool
	// ProgressAt is when a node that does not serve yet has last shown progress; zero if never. Work is what
	// it does now; nil if it is not known to advance.
	ProgressAt time.Time
	Work       *model.Progress
}

// Quiet returns for how long a node has shown no progress. The time begins with its process.
func (n NodeView) Quiet(now time.Time) time.Duration {
	if n.ProgressAt.After(n.StartedAt) {
		return now.Sub(n.ProgressAt)
	}
	return now.Sub(n.StartedAt)
}

// Observed is the observed state of a network.
type Observed struct {
	// OwesFinalBackup: the network is being deleted, and the deletion has yet to make its final backup.
	OwesFinalBackup bool

	Lifetimes Lifetimes // from the configuration of the server

	Now time.Time
	// CreatedAt is when the network's record was created.
	CreatedAt time.Time
	// Fresh: the create has not succeeded yet, and no disk may have data.
	Fresh bool
	// NeverOpened: the create has not succeeded yet, and the service shows that it has not been open.
	NeverOpened bool
	// Attempts is the result of AttemptsAfter, once a recovery has read the disks.
	Attempts []int
	// StatusLost: the network has no status, and no operation that creates it.
	StatusLost bool
	// Local: the nodes share a directory, in which the driver can save ledger files.
	Local bool
	Nodes []NodeView // those of the driver, by ordinal
	// Machines are those of a driver.Spreading.
	Machines []driver.Machine
	// Lost are this server's nodes that the network lists, but the driver does not.
	Lost []NodeView
	// Foreign are nodes in the network that this server did not start.
	Foreign []ForeignNode
	// Leaked is the foreign node that knows the service's present keys, "" if none does.
	Leaked  string
	Service Service
	// Operator is the operator's status as a member; "" if it is unknown.
	Operator tables.MemberStatus
	// MissingOperator is nil unless the operator is known to be no member.
	MissingOperator *MissingOperator
	// EndpointOpen: the network's endpoint is open. EndpointServes: it responds with the
	// service certificate.
	EndpointOpen, EndpointServes bool
	EndpointError                string // why it could not be opened; users see this
	Host                         Host
	// ReadersOpen: the endpoint that leads to the read replicas is open.
	ReadersOpen bool
	// ExportsLogs: the nodes' log lines are exported. LogsError is the reason why the
	// receiver does not accept them.
	ExportsLogs bool
	LogsError   string
	// JobFailure says which job of the application fails, or is "". It is nil until the jobs were tried at this
	// primary. The condition then stays as it is.
	JobFailure *string
	// Ending is nil if this observation has not asked for the credentials that end soon.
	Ending *Ending
	// Headroom is nil if no node has reported its memory and disk. MachineMemory is that of a driver.Sharing.
	Headroom      *headroom.Report
	MachineMemory driver.Memory
	// OpenRefused: the constitution lets only members open the service.
	OpenRefused bool
	// LoweringFailed: StepLowerVoters has failed a short time ago.
	LoweringFailed bool
	// Target is the release that nodes should run, and TargetCode what they prove.
	// TargetKnown: the server has this release. Approving: a proposal to allow it is open.
	Target                 string
	TargetCode             release.Code
	TargetKnown, Approving bool
	// Recovering is the time when a user requested a recovery, because the majority is lost
	// for good; zero without such a request. Leaderless is the time without a primary.
	Recovering time.Time
	Leaderless time.Duration
	// WasRecovering: the service was recovering or resuming when a node responded last.
	WasRecovering bool
	// Runs is the release from before the current upgrade, if the server has it. A recovery
	// starts this release unless the upgrade had replaced all nodes, because members may not
	// have allowed the new one.
	Runs string
	// Changing: an operation is running that changes the network's nodes or their release.
	Changing bool
	// Replacing is the input of the running replacement, or nil.
	Replacing *model.ReplaceInput
	// LeavesOldRelease: the service was last open on a release that is too old, so it recovers on Target.
	LeavesOldRelease bool
	// Restoring: a backup will replace the network's state. Staged: the backup is copied to
	// this machine and verified.
	Restoring, Staged bool
	// Restored: the backup has replaced the state. Only members have to act now, and the
	// restore does not wait for them.
	Restored bool
	// SetAside: the disks from before a restore in place are not reported as kept yet.
	SetAside bool
	// KeptReason and KeptMessage are the result of Driver.KeptDisks.
	KeptReason, KeptMessage string
	// Retention is nil without a vote for it. While no primary tells, it is that of the last status.
	Retention *model.Retention
	// Erases names what retention erases in this kind of network.
	Erases erasure.Subject
	// TargetTooOld says why the release that a user has chosen is never started, or is "".
	TargetTooOld string
	// HasOldDisks is true unless no disks are kept that no node prunes. The driver is asked only after such a vote.
	HasOldDisks bool
	// Upgrading: an upgrade is running, or has had to leave a node behind. It ends when only its release may join.
	Upgrading bool
	// NotJoined is the number of nodes that were discarded with ReasonNotJoined since the network was last
	// in its desired state.
	NotJoined int
	// WatchMembers: the members are also read while the service is open, now and then.
	WatchMembers bool
	// MayBeCopy: the service was restored from another network, which may still run.
	MayBeCopy bool
	// Trust is nil if it could not be read. Its conditions then stay as they are.
	Trust *Trust
	// Members and Sealing are nil if they could not be read. HadKeepers: the last read did not rule keepers out.
	Members    *Members
	Sealing    *Sealing
	HadKeepers bool
	// SignsByHand: a person signs each request of the operator.
	SignsByHand bool
	// Unvouched is the key of a recovery for which the operator has to vouch, or "".
	Unvouched string
	// Address, LastVoters (node IDs) and Waited are from the last status.
	Address    string
	LastVoters []string
	Waited     *model.Waiting
	// DiskFault is the error of the last StepCheckDisks, or "".
	DiskFault string
}

// Work returns the work of the node that needs longest; nil if no node is known to advance.
func (o *Observed) Work() (longest *model.Progress) {
	for _, n := range o.Nodes {
		if n.Work != nil && (longest == nil || n.Work.SecondsLeft > longest.SecondsLeft) {
			longest = n.Work
		}
	}
	return longest
}

// AnyAlive reports whether a node runs.
func (o *Observed) AnyAlive() bool {
	return slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.Alive })
}

// AcceptsWrites reports whether clients can write through the network's endpoint.
func (o *Observed) AcceptsWrites() bool {
	if o.Service.WritesWait != nil {
		return false
	}
	return o.Service.Status == tables.ServiceOpen && o.EndpointServes && o.Commits()
}

// Commits reports whether a primary and a majority of the voters store entries.
func (o *Observed) Commits() bool {
	return o.Service.Primary != "" && !o.QuorumLost() && !o.disksStopWrites()
}

// staysStalled reports whether a new node would do better. With a full disk, it would need the same space.
func (n NodeView) staysStalled() bool { return n.StalledAlone >= stalledMax && !n.DiskFull }

func (n NodeView) stores() bool { return !n.DiskFull && !n.Stalled }

// storing returns those of some nodes that are not known to have a full or hung disk.
func (o *Observed) storing(ids ...string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return slices.ContainsFunc(o.Nodes, func(n NodeView) bool { return n.NodeID == id && !n.stores() })
	})
}

// disksStopWrites reports whether a network with a quorum commits nothing, because its primary stores
// nothing, or too many voters do not.
func (o *Observed) disksStopWrites() bool {
	primaryStores := len(o.storing(o.Service.Primary)) > 0
	return !o.QuorumLost() && (!primaryStores || o.alive(o.storing(o.Service.Voters...))*2 <= len(o.Service.Voters))
}

// ServesWithoutStopped reports whether the service is open, and has a quorum without the nodes
// that this server has stopped.
func (o *Observed) ServesWithoutStopped() bool {
	rest := Observed{Nodes: slices.Clone(o.Nodes), Lost: o.Lost, Service: o.Service}
	for i, n := range rest.Nodes {
		rest.Nodes[i].Alive = n.Alive && !n.Stopped
	}
	return o.Service.Status == tables.ServiceOpen && o.Service.Primary != "" && !rest.QuorumLost()
}
