package driver

import (
	"cmp"
	"fmt"
	"time"
)

type object = map[string]any

// JoinInterface is the interface where other nodes join. Clients reach "main" through a proxy, so there a node cannot
// tell them from other nodes. The name sorts before "main", because nodes tell each other the address of their first interface.
const JoinInterface = "joins"

const (
	bodySizeMax     = "64MB" // members deploy an application in one request
	snapshotsMax    = 5
	electionTimeout = 2 * time.Second
)

// allButJoin matches all paths except /node/join. All releases support this way to close an endpoint.
var allButJoin = []string{"/(?:app|gov)(?:/.*)?", "/node/(?:[^j]|j[^o]).*"}

// Layout is the part of a node's configuration that depends on its driver.
type Layout struct {
	// The addresses that the node binds. Self is optional, and responds before the node has a certificate of the service.
	Clients, Joins, Nodes, Self string
	SubjectAltNames             []string
	ElectionTimeout             time.Duration // 0 for the usual one
	Attestation                 any           // the configuration's part of that name, or nil

	LedgerDir, SnapshotsDir, SealedDir   string
	ReadOnlyLedgerDir                    string // optional
	FetchMissingFiles                    bool
	NodeDataFile, ServiceCertificateFile string
	// AddressesFile and PeerAddressFile get the ports that the system has chosen. Both are optional.
	AddressesFile, PeerAddressFile string

	// Start is the result of Genesis.Config, for KindStart.
	Start map[string]any
	// These are for KindRecover. Without SealedResumeWait, the node has its default.
	PreviousCertificateFile, PreviouslySealedDir, SealedResumeWait string
}

// Config returns a node's configuration. It is not the node's own type, which would write keys that the last release
// refuses. A change here also changes the launch documents of new images.
func (s NodeSpec) Config(l Layout) map[string]any {
	output := object{
		"node_certificate_file": "node_cert.pem", "pid_file": "node.pid",
		"sealed_ledger_secret_location": l.SealedDir, // stays empty unless members allow sealing
	}
	setUnlessZero(output, "rpc_addresses_file", l.AddressesFile)
	setUnlessZero(output, "node_to_node_address_file", l.PeerAddressFile)
	ledger := object{"directory": l.LedgerDir}
	setUnlessZero(ledger, "fetch_missing_files", l.FetchMissingFiles)
	if l.ReadOnlyLedgerDir != "" {
		ledger["read_only_directories"] = []string{l.ReadOnlyLedgerDir}
	}
	c := object{
		"command":             s.command(l),
		"network":             l.network(),
		"node_data_json_file": l.NodeDataFile,
		"node_certificate":    s.CertificateConfig(l.SubjectAltNames),
		"consensus":           object{"election_timeout": fmt.Sprintf("%dms", cmp.Or(l.ElectionTimeout, electionTimeout).Milliseconds())},
		"ledger":              ledger,
		"snapshots":           object{"directory": l.SnapshotsDir},
		"files_cleanup":       object{"max_snapshots": snapshotsMax},
		"output_files":        output,
	}
	if l.Attestation != nil {
		c["attestation"] = l.Attestation
	}
	return c
}

func (l Layout) network() object {
	interfaces := object{
		"main":        object{"bind_address": l.Clients, "accepted_endpoints": allButJoin, "http_configuration": object{"max_body_size": bodySizeMax}},
		JoinInterface: object{"bind_address": l.Joins, "accepted_endpoints": []string{"/node/.*"}},
	}
	if l.Self != "" {
		interfaces["self"] = object{
			"bind_address": l.Self, "accepted_endpoints": []string{"/node/state", "/node/network"},
			"endorsement": object{"authority": "Node"},
		}
	}
	return object{"node_to_node_interface": object{"bind_address": l.Nodes}, "rpc_interfaces": interfaces}
}

func (s NodeSpec) command(l Layout) object {
	command := object{"type": s.Kind, "service_certificate_file": l.ServiceCertificateFile}
	switch s.Kind {
	case KindStart:
		if l.Start != nil {
			command["start"] = l.Start
		}
	case KindJoin:
		command["join"] = s.Join.Config()
	case KindRecover:
		recovery := object{
			"previous_service_identity_file":            l.PreviousCertificateFile,
			"initial_service_certificate_validity_days": s.RecoveredCertificateDays(),
		}
		if s.Recover.Sealed {
			recovery["previous_sealed_ledger_secret_location"] = l.PreviouslySealedDir
			recovery["sealed_resume"] = true
			setUnlessZero(recovery, "sealed_resume_wait", l.SealedResumeWait)
		}
		command["recover"] = recovery
	}
	return command
}

func setUnlessZero[T string | bool](o object, key string, value T) {
	var zero T
	if value != zero {
		o[key] = value
	}
}
