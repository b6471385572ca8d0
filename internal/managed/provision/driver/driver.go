package driver

import (
	"context"
	"errors"
	"fmt"

	"synod"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/nodefiles"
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
	// until the node responds.
	Start(ctx context.Context, spec NodeSpec) (Node, error)
	// Stop stops a node and waits for its end. It kills a node that does not stop in time. Unless
	// keepData is set, it then removes the node's files, except the log. It returns no error if the
	// node does not exist.
	//
	// Stop does not wait for a node whose machine cannot be reached. The node ends when the machine
	// returns. It does no harm until then, because its network has removed it or has no majority.
	Stop(ctx context.Context, network string, ordinal int, keepData bool) error
	// Confirm ends NodeSpec.Provisional for all nodes of a network.
	Confirm(ctx context.Context, network string) error
	// Keep is Stop for a disk that may have entries which the service lacks. From then on, only KeptDisks knows the node.
	Keep(ctx context.Context, network string, ordinal int) error
	// OpenedService returns the node that Furthest chooses, and the certificate of the last service that was open
	// in its ledger, or "". It verifies nothing.
	OpenedService(ctx context.Context, network string) (ordinal int, certificate string, err error)
	// RequestReplacement records that a user wants a node to be replaced, or removes this record. A node that
	// is gone needs no record.
	RequestReplacement(ctx context.Context, network string, ordinal int, wanted bool) error
	// Furthest returns the stopped node from whose files the service has to be recovered: the one
	// that nodefiles.Furthest chooses. It returns ErrNoLedger if no node has a ledger. Disks that it cannot
	// read may have later commits: from then on, Stop keeps their files.
	Furthest(ctx context.Context, network string) (Disk, error)
	// KeepBeyond makes Stop keep the files in which Furthest has found a signature beyond last, the last entry
	// that the recovery has taken over.
	KeepBeyond(ctx context.Context, network string, last synod.TxID) error
	// CheckDisks returns an error unless the ledgers of these nodes, which have ended, can all be read to their
	// end. Other nodes of the network may run.
	CheckDisks(ctx context.Context, network string, ordinals []int) error
	// KeptDisks returns reason and message of model.ConditionDisksKept, or "" if no kept disk may have data
	// that the network lacks. The disks of a deleted network with its name count if it has started empty.
	KeptDisks(ctx context.Context, network string, startedEmpty bool) (reason, message string, err error)
	// DropKept removes the ledger files that SaveLedger has saved. No node of the network may exist.
	DropKept(ctx context.Context, network string) error
	// SetAside stops a node whose data a restore replaces, and keeps its files. From then on, the other
	// methods do not know the node. It returns no error if the node does not exist.
	SetAside(ctx context.Context, network string, ordinal int) error
	// KeepSetAside leaves the files of SetAside to the user, once the restored service is open. They may have
	// the only copy of the entries after the backup. From then on at the latest, KeptDisks reports them.
	KeepSetAside(ctx context.Context, network string) error
	// Explain returns what the driver knows about a running node that does not do its work: its state, and
	// the end of its log. problem is what this server has seen, and begins the result. A driver with events
	// records one.
	Explain(ctx context.Context, network string, ordinal int, problem string) string
	// Progress returns the last progress in the log of a running node, or of the work that prepares its disk.
	// ok is false if there is none, or if the log cannot be read. Several
	// goroutines may call it for the same network.
	Progress(ctx context.Context, network string, ordinal int) (s progress.Status, ok bool)
	// Remove removes all files of a network. Its nodes must be stopped.
	Remove(ctx context.Context, network string) error
}

// ErrNoLedger means that no node of a network has a ledger to recover from.
var ErrNoLedger = errors.New("no ledger found on any node: restore the network from a backup")

// Unreadable returns the error of CheckDisks for a node.
func Unreadable(ordinal int) error {
	return fmt.Errorf("the ledger of node %d is missing, damaged or out of reach", ordinal)
}

// Disk identifies the files of a stopped node.
type Disk struct {
	Ordinal int
	// Signer is the ID of the service key that the last signature of its ledger names; "" if it is unknown.
	Signer string
	// Sealed lists the nodes whose sealed secrets the driver can give a new node together with this ledger,
	// in the order in which to try them. The disk's own come first.
	Sealed []int
}

// Local is a driver whose nodes keep their files on this machine. The server can read them
// while no node runs.
type Local interface {
	Driver
	// Files returns the directories with the ledger files and snapshots of these nodes, and with the
	// files that SaveLedger has saved.
	Files(network string, ordinals []int) nodefiles.Dirs
	// SaveLedger saves the committed ledger files of a stopped node where the other nodes of the
	// network read them.
	SaveLedger(ctx context.Context, network string, ordinal int) error
}

// Erasing is a Local whose saved ledger files can outlast the horizon. Nodes may not remove them.
type Erasing interface {
	Local
	// DropPruned removes the saved files of which each node has a copy that is pruned further.
	DropPruned(ctx context.Context, network string) error
}

// Enclosed is a Local whose nodes have disks of their own. The server cannot read the disk of a running node,
// and the nodes cannot read saved files: it honours Join.History instead.
type Enclosed interface {
	Local
	// UnpackStopped copies the files of a network's stopped nodes to where Files finds them.
	UnpackStopped(ctx context.Context, network string) error
}

// Retaining is a driver that can keep the disks of deleted networks.
type Retaining interface {
	Driver
	// Retained returns the disk of a deleted network from which to recover its service for a new network.
	// It chooses the disk as Furthest does, and returns ErrNoLedger if no disk has a ledger.
	Retained(ctx context.Context, network, deleted string) (RetainedDisk, error)
	// HasOtherCopies reports whether any disk that no node uses still has data of a network, even if KeptDisks does not name it.
	// The network may have been deleted.
	HasOtherCopies(ctx context.Context, network string) (bool, error)
}

// Spreading is a driver whose nodes run on several machines. It sets Node.Machine, and honours
// NodeSpec.Placement.
type Spreading interface {
	Driver
	// Machines lists the machines that suit new nodes of a network.
	Machines(ctx context.Context, network string) ([]Machine, error)
}

// Naming is a driver that chooses the names in its nodes' certificates itself.
type Naming interface {
	Driver
	// Hosts returns the names and addresses by which clients outside call a network.
	Hosts(ctx context.Context, network string) ([]string, error)
}

// Sharing is a driver whose nodes share the memory of one machine.
type Sharing interface {
	Driver
	// Memory counts the running nodes of all networks. With an error, it returns the last count.
	Memory(ctx context.Context) (Memory, error)
}

// Memory has the bytes that a machine has, that its nodes may use together, and that they do use.
type Memory struct{ Machine, Given, Resident int64 }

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
	ServiceCertificate string      // of the last open service in its ledger, PEM
	Last               synod.SeqNo // its last signature
}
