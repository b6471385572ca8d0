package seat

import (
	"crypto/x509"
	"log/slog"
	"time"

	"synod/client"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
)

// Defaults of a Config.
const (
	// DefaultOfferAfter is longer than an election, during which the service has no quorum either.
	DefaultOfferAfter  = 10 * time.Second
	DefaultGiveUpAfter = 5 * time.Minute
)

// Config says which seat to keep filled, and with what.
type Config struct {
	// Dir has the host's state, and a directory for each node.
	Dir string
	// TrustFile returns the content of the trust file. An error that wraps fs.ErrNotExist makes the host wait for
	// that file, or found the service.
	TrustFile func() ([]byte, error)
	// Peers has the URLs of other nodes. The host also remembers those of all seats.
	Peers []string
	// OwnURL leads from this program to its own node.
	OwnURL string
	Host   Identity
	// Founding is nil except on the host that starts a new service.
	Founding *Founding
	Machine  Machine
	Log      *slog.Logger

	// OfferAfter is how long a host without a node looks for a quorum before it offers its ledger.
	OfferAfter time.Duration
	// GiveUpAfter is how long a running node may have no quorum while another host offers its ledger. The host
	// then stops it, and offers too.
	GiveUpAfter time.Duration
}

// Identity is the operator member that holds the seat.
type Identity struct {
	Certificate *x509.Certificate
	Signer      client.Signer
	// TLS presents the certificate, with which the host may list the service's ledger files.
	TLS client.Option
}

// ParseIdentity reads a host's certificate and its unencrypted key. In a TEE, these files are hostile, so unlike the
// keys of other commands, they can name no helper program.
func ParseIdentity(certificate, key []byte) (id Identity, err error) {
	id.TLS = client.WithClientCertificate(certificate, key)
	id.Signer, err = client.NewKeySigner(certificate, key)
	if err != nil {
		return Identity{}, err
	}
	id.Certificate, err = anykey.Leaf(certificate)
	return id, err
}

// Founding describes the first node of a new service.
type Founding struct {
	Seat string
	// Start is the value of command.start. It names files by their keys in Files.
	Start map[string]any
	Files map[string][]byte
}

// Machine runs the host's nodes, one at a time.
type Machine interface {
	// Code names the code of the next node. allowed has the SHA-256 of each binary that members allow on virtual
	// nodes, in hex. A machine that has no choice returns "".
	Code(allowed []string) (string, error)
	// Start starts a node, and does not wait for it.
	Start(Launch) (Process, error)
}

// Names in a node's directory.
const (
	LedgerDir    = "ledger"
	SnapshotsDir = "snapshots"
	// NodeDataFile is for the node's node_data_json_file.
	NodeDataFile = "node_data.json"
	// NodeCertificateFile is written by the node.
	NodeCertificateFile = "node_cert.pem"
	// ServiceCertificateFile is read by a node that joins, and written by the others.
	ServiceCertificateFile = "service_cert.pem"

	previousCertificateFile = "previous_cert.pem" // only for a recovery
)

// Launch describes a node.
type Launch struct {
	// Dir has the names above, and the files that Command names.
	Dir string
	// Command is the value of the configuration's key command.
	Command map[string]any
	// CertificateDays is the value of node_certificate.initial_validity_days.
	CertificateDays uint64
	// Curve is for a machine whose host has chosen none. A measured image takes its curve from the launch document.
	Curve identity.Curve
	Code  string // from Machine.Code
}

// Process is a node that was started.
type Process interface {
	// Done is closed when the node has ended. Err then says why.
	Done() <-chan struct{}
	Err() error
	// Stop ends the node, and waits for that.
	Stop()
}
