package driver

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"synod/internal/managed/provision/release"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/wholefile"
)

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
	Network string // see provision.Options.Key
	Zone    string // a preference: the node may start in another zone
	Release release.Release
	Kind    Kind
	// CertificateDays is the validity of the node's first certificate, in days.
	CertificateDays int
	// Curve is that of the node's key, and of the service's key that it makes. "" means model.CurveP384.
	Curve string
	// Hosts are additional names and addresses for the node's certificate: those of the network's
	// endpoint.
	Hosts []string
	// Placement is nil if the node may start on any machine.
	Placement *Placement
	// Voters is the number of voters that the network is meant to have.
	Voters int
	// NetworkSince is when the network's record was created. It tells the disks of networks with one name apart.
	NetworkSince time.Time
	// Provisional: the node belongs to a new network, which no client can reach yet. See Driver.Confirm.
	Provisional bool

	Genesis Genesis
	Join    Join
	Recover Recover
}

// NodeData returns the content of the node's node_data_json_file. network is the name that users see.
func (s NodeSpec) NodeData(network string, ordinal int) ([]byte, error) {
	data := map[string]any{"zone": s.Zone, "ordinal": ordinal, "release": s.Release.Name, "network": network}
	// Even one voter is stated in a recovery, or a sealed resume would wait for the former number.
	if s.Kind != KindJoin && s.Voters > 1 || s.Kind == KindRecover && s.Voters == 1 {
		data[tables.IntendedVotersKey] = s.Voters
	}
	return json.Marshal(data)
}

// Join names the node that a new node asks to join the network.
type Join struct {
	Target             string // host:port of a node
	ServiceCertificate string // PEM
	// Reader: the node joins as a read replica.
	Reader bool
	// History names the disk with earlier ledger files that the new node brings; nil for none. Only
	// drivers whose nodes have disks of their own get it.
	History *History
	// FetchSnapshot puts the service's snapshot into a directory of this machine. It is nil if the node fetches its own.
	FetchSnapshot func(ctx context.Context, dir string) `json:"-"`
}

// Config returns command.join of a node's configuration.
func (j Join) Config() map[string]any {
	// Only the disk limits the snapshot: users cannot set this key, and a network must heal at any size.
	c := map[string]any{"target_rpc_address": j.Target, "retry_timeout": "200ms", "fetch_snapshot_max_size": "1PB"}
	if j.Reader {
		c["reader"] = true
	}
	return c
}

// History is the earlier part of the ledger on the disk of a stopped node.
type History struct {
	Node   int    // ordinal of the stopped node
	Before uint64 // the running nodes have the ledger from this entry on
}

// Copy copies these files from the stopped node's ledger directory. Later files can differ after a recovery.
func (h History) Copy(ctx context.Context, to, from string) error {
	copied, err := wholefile.CopySome(ctx, to, from, func(name string) bool {
		n, ok := ledger.ParseName(name)
		return ok && n.Committed && !n.Recovery && !n.Ignored && uint64(n.End) < h.Before
	})
	if err == nil && copied == 0 {
		err = fmt.Errorf("the disk has no ledger file before transaction %d", h.Before)
	}
	return err
}

// Recover names the files from which a service is recovered: those of a stopped node, or a backup.
// The driver gives them to the new node, and leaves the originals as they are.
type Recover struct {
	// Node is the ordinal of a stopped node of the same network. Retained or Backup replaces it.
	Node int
	// Retained is the name of a disk that a Retaining has returned, or "".
	Retained string
	// Sealed: the same service resumes from the sealed secrets of the node SealedBy, which is one of
	// Disk.Sealed. Otherwise, members must submit their recovery shares.
	Sealed   bool
	SealedBy int
	// Backup is the backup to recover from, or nil.
	Backup *BackupCopy
	// PreviousCertificate is the certificate of the service to recover, PEM.
	PreviousCertificate string
}

// BackupCopy is a verified backup.
type BackupCopy struct {
	Target, Share string // as in model.RestoreSource
	// Ledger and Snapshots are directories on this machine with a copy. They are "" if
	// the driver is no Local: then the new node's machine fetches the backup.
	Ledger, Snapshots string
}

// Node is the state of a node that its driver reports.
type Node struct {
	Ordinal int
	Kind    Kind
	Zone    string
	Release string
	Reader  bool // it never votes
	// NetworkSince and Provisional are those of its NodeSpec. Earlier releases may have left both zero.
	NetworkSince time.Time
	Provisional  bool
	// Platform is that of its release: see release.Release.Platform.
	Platform string
	// Emulated: its CPU is emulated, so it responds many times more slowly.
	Emulated bool
	// Machine is where it runs; "" until it has one, or if the driver is no Spreading. Placement is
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
	// Volatile says why the node's files will be lost when it stops, and what to do; "" if they stay.
	Volatile string

	// Spare: the node was started with a History. The network has all its nodes without it.
	Spare bool
	// DiskFrom is the entry from which on the ledger on the disk of a stopped node has no gap; 0 if the
	// driver has not read it. Lent is the number of nodes that were started with this part.
	DiskFrom uint64
	Lent     int
	// DiskTo is the last signature of that ledger; 0 if no recovery has read the disk.
	DiskTo uint64
}

// MayHaveData reports whether the node's disk may have a ledger that users have written to. A node gets its ID before it
// writes a ledger. But a stopped node may have run without being asked for its ID.
func (n Node) MayHaveData() bool {
	neverRan := n.NodeID == "" && (n.Kind == "" || n.Waiting != "")
	return !n.Provisional && !neverRan
}

// End describes why a node ended, for users.
func (n Node) End() string {
	if n.Said == "" {
		return n.Why
	}
	return n.Why + "; its log ends with: " + n.Said
}
