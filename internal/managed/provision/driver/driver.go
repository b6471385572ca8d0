package provision

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"synod/internal/managed/backup"
)

// Driver starts, finds and stops nodes. It keeps its state outside of this process, so that a
// restarted server finds its nodes again. Several goroutines may call the methods, but only one at
// a time for the same network.
type Driver interface {
	// Nodes lists all nodes of a network that were not removed: running nodes, and nodes that
	// ended or failed to start.
	Nodes(ctx context.Context, network string) ([]Node, error)
	// Networks lists the networks for which the driver has files.
	Networks(ctx context.Context) ([]string, error)
	// Start creates and starts a node. Its ordinal is new in this network. Start does not wait
	// until the node answers.
	Start(ctx context.Context, spec NodeSpec) (Node, error)
	// Stop stops a node and waits for its end. It kills a node that does not stop in time. Unless
	// keepData is set, it then removes the node's files, except the log. It returns no error if the
	// node does not exist.
	//
	// Stop does not wait for a node whose machine cannot be reached. The node ends when the machine
	// returns. It does no harm until then, because its network has removed it or has no majority.
	Stop(ctx context.Context, network string, ordinal int, keepData bool) error
	// RequestReplacement records that a user wants a node to be replaced, or removes this record.
	RequestReplacement(ctx context.Context, network string, ordinal int, wanted bool) error
	// Furthest returns the stopped node from whose files the service has to be recovered: the one
	// that backup.Furthest chooses. It returns ErrNoLedger if no node has a ledger. Disks that it cannot
	// read may have later commits: from then on, Stop keeps their files.
	Furthest(ctx context.Context, network string) (Disk, error)
	// KeptDisks returns reason and message of model.ConditionDisksKept, or "" if no kept disk may have data
	// that the network lacks. The disks of a deleted network with its name count if it has started empty.
	KeptDisks(ctx context.Context, network string, startedEmpty bool) (reason, message string, err error)
	// DropKept removes the ledger files that SaveLedger has saved. No node of the network may exist.
	DropKept(ctx context.Context, network string) error
	// SetAside stops a node whose data a restore replaces, and keeps its files. From then on, the other
	// methods do not know the node. It returns no error if the node does not exist.
	SetAside(ctx context.Context, network string, ordinal int) error
	// DropSetAside removes the files that SetAside has kept.
	DropSetAside(ctx context.Context, network string) error
	// Explain returns what the driver knows about a running node that does not do its work: its state, and
	// the end of its log. problem is what this server has seen, and begins the result. A driver with events
	// records one.
	Explain(ctx context.Context, network string, ordinal int, problem string) string
	// Remove removes all files of a network. Its nodes must be stopped.
	Remove(ctx context.Context, network string) error
}

// ErrNoLedger means that no node of a network has a ledger to recover from.
var ErrNoLedger = errors.New("no ledger found on any node: restore the network from a backup")

// Disk identifies the files of a stopped node.
type Disk struct {
	Ordinal int
	Sealed  bool // it has sealed secrets, from which the service can resume
}

// LocalDriver is a driver whose nodes keep their files on this machine. The server can read them
// while no node runs.
type LocalDriver interface {
	Driver
	// Files returns the directories with the ledger files and snapshots of these nodes, and with the
	// files that SaveLedger has saved.
	Files(network string, ordinals []int) backup.Dirs
	// SaveLedger saves the committed ledger files of a stopped node where the other nodes of the
	// network read them.
	SaveLedger(ctx context.Context, network string, ordinal int) error
}

// RetainingDriver is a driver that can keep the disks of deleted networks.
type RetainingDriver interface {
	Driver
	// Retained returns the disk of a deleted network from which to recover its service for a new network.
	// It chooses the disk as Furthest does, and returns ErrNoLedger if no disk has a ledger.
	Retained(ctx context.Context, network, deleted string) (RetainedDisk, error)
}

// SpreadingDriver is a driver whose nodes run on several machines. It sets Node.Machine, and honours
// NodeSpec.Placement.
type SpreadingDriver interface {
	Driver
	// Machines lists the machines that suit new nodes of a network.
	Machines(ctx context.Context, network string) ([]Machine, error)
}

// Machine is a computer for nodes.
type Machine struct {
	Name, Zone string
	Open       bool // it takes new nodes now, if it has room
}

// Placement limits the machines of a node. The node waits until one of them has room.
type Placement struct {
	Zones []string `json:"zones"`           // the machine is in one of these; "" is for machines without a zone
	Avoid []string `json:"avoid,omitempty"` // and is none of these
}

// RetainedDisk is a disk of a deleted network.
type RetainedDisk struct {
	Name               string
	ServiceCertificate string // of the last open service in its ledger, PEM
}

// Kind is the way in which a node starts.
type Kind string

// The kinds, with the names of a node's configuration.
const (
	KindStart   Kind = "Start"
	KindJoin    Kind = "Join"
	KindRecover Kind = "Recover"
)

// NodeSpec describes a node to start. Kind selects which of Genesis, Join and Recover is used.
type NodeSpec struct {
	Network string // see Options.Key
	Zone    string // a preference: the node may start in another zone
	Release Release
	Kind    Kind
	// CertificateDays is the validity of the first certificates, in days.
	CertificateDays int
	// Hosts are additional names and addresses for the node's certificate: those of the network's
	// endpoint.
	Hosts []string
	// Placement is nil if the node may start on any machine.
	Placement *Placement

	Genesis Genesis
	Join    Join
	Recover Recover
}

// Genesis has the initial constitution and members of a new service.
type Genesis struct {
	Constitution string
	Members      []GenesisMember
	Threshold    int // of recovery shares
	// Issuer names the service in its COSE receipts. SCITT requires one.
	Issuer string
}

// GenesisMember is an initial member of a service.
type GenesisMember struct {
	Certificate, EncryptionKey string // PEM; a member without an encryption key gets no recovery share
	Data                       json.RawMessage
}

// Join names the node that a new node asks to join the network.
type Join struct {
	Target             string // host:port of a node
	ServiceCertificate string // PEM
	// Reader: the node joins as a reader.
	Reader bool
	// History names the disk with earlier ledger files that the new node brings; nil for none. Only
	// drivers whose nodes run on other machines get it.
	History *History
}

// Config returns command.join of a node's configuration.
func (j Join) Config() map[string]any {
	c := map[string]any{"target_rpc_address": j.Target, "retry_timeout": "200ms"}
	if j.Reader { // earlier releases refuse the key
		c["reader"] = true
	}
	return c
}

// History is the earlier part of the ledger on the disk of a stopped node.
type History struct {
	Node   int    // ordinal of the stopped node
	Before uint64 // the running nodes have the ledger from this entry on
}

// Recover names the files from which a service is recovered: those of a stopped node, or a backup.
// The driver copies them to the new node's disk.
type Recover struct {
	// Node is the ordinal of a stopped node of the same network. Retained or Backup replaces it.
	Node int
	// Retained is the name of a disk that a RetainingDriver has returned, or "".
	Retained string
	// Sealed: the same service resumes from the sealed secrets of Node. Otherwise, members must
	// submit their recovery shares.
	Sealed bool
	// Backup is the backup to recover from, or nil.
	Backup *BackupCopy
	// PreviousCertificate is the certificate of the service to recover, PEM.
	PreviousCertificate string
}

// BackupCopy is a verified backup.
type BackupCopy struct {
	Target, Share string // as in model.RestoreSource
	// Ledger and Snapshots are directories on this machine with a copy. They are "" if
	// the driver is no LocalDriver: then the new node's machine fetches the backup.
	Ledger, Snapshots string
}

// Release is a version of the program that nodes run.
type Release struct {
	Name  string   `json:"name"`
	Image string   `json:"image,omitempty"` // of the container, if the driver starts containers
	Path  string   `json:"path"`            // of the binary
	Args  []string `json:"args,omitempty"`  // come before the node's arguments, such as "node"
	// HostData identifies the code in virtual evidence: the SHA-256 of the binary, in hex.
	HostData string `json:"hostData,omitempty"`
	// Allow is the code that members allow for this release, if its nodes run on AMD SEV-SNP. Nil:
	// they are virtual, and HostData is enough.
	Allow Code `json:"allow,omitempty"`
	// AddedAt is when the server got the release. Notes say what changes with it.
	AddedAt time.Time `json:"addedAt,omitzero"`
	Notes   string    `json:"notes,omitempty"`
}

// Node is the state of a node that its driver reports.
type Node struct {
	Ordinal int
	Kind    Kind
	Zone    string
	Release string
	Reader  bool // it never votes
	// Machine is where it runs; "" until it has one, or if the driver is no SpreadingDriver. Placement is
	// that of its NodeSpec.
	Machine   string
	Placement *Placement
	// Waiting is the reason why the node's process has not started yet, such as an image that is
	// still being fetched or a machine without room; "" once it has started.
	Waiting string
	// StartedAt is the start of its process or, while it is waiting, of the wait.
	StartedAt time.Time

	// Alive reports whether the node runs. If not, Why is the cause, and EndedAt the time; zero if
	// it was not recorded. Said is the last line of the log, or "" if Why already quotes the log.
	Alive     bool
	Why, Said string
	EndedAt   time.Time
	Stopped   bool // this server stopped it
	PID       int

	Address string // host:port for clients, "" until it listens
	// JoinAddress is host:port for joining nodes. Clients of the network cannot reach it. If it is
	// "", nodes join at Address.
	JoinAddress string
	NodeID      string // hex, "" until it has written its certificate
	// ServiceCertificate is the certificate of the service that a Start or Recover node has
	// created, PEM; "" until then.
	ServiceCertificate string
	Replace            bool // a user requested its replacement
	// Registering: a load balancer may not send clients to the node yet.
	Registering bool
	// Volatile says why the node's files do not reach its disk, and what to do; "" if they do.
	Volatile string

	// Spare: the node was started with a History. The network has all its nodes without it.
	Spare bool
	// DiskFrom is the entry from which on the ledger on the disk of a stopped node has no gap; 0 if the
	// driver has not read it. Lent is the number of nodes that were started with this part.
	DiskFrom uint64
	Lent     int
}

// End describes why a node ended, for users.
func (n Node) End() string {
	if n.Said == "" {
		return n.Why
	}
	return n.Why + "; its log ends with: " + n.Said
}
