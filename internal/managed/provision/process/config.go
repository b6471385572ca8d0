package process

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/driver"
)

type object = map[string]any

// bind is the address, without a port, that nodes listen on.
const bind = "127.0.0.1"

// joinInterface is the interface where other nodes join. "main" cannot be used for this: the
// network's endpoint forwards clients to it, so all its connections come from this machine. The
// name sorts before "main", because nodes tell each other the address of their first interface.
const joinInterface = "joins"

// allButJoin matches all paths except /node/join. All releases support this way to close an
// endpoint.
var allButJoin = []string{"/(?:app|gov)(?:/.*)?", "/node/(?:[^j]|j[^o]).*"}

// NodeConfig returns the configuration of a node, without the part for the first node (prepareStart).
// Paths are relative to the node's directory, which is its working directory. The system chooses
// the ports.
func (o Options) NodeConfig(spec driver.NodeSpec) map[string]any {
	names := []string{"iPAddress:" + bind, "dNSName:localhost"}
	for _, host := range spec.Hosts {
		if host != bind && host != "localhost" {
			names = append(names, identity.SANOf(host))
		}
	}
	c := object{
		"network": object{
			"node_to_node_interface": object{"bind_address": bind + ":0"},
			"rpc_interfaces": object{
				"main": object{
					"bind_address":       bind + ":0",
					"http_configuration": object{"max_body_size": "64MB"}, // members deploy an application in one request
					"accepted_endpoints": allButJoin,
				},
				joinInterface: object{"bind_address": "127.0.0.1:0", "accepted_endpoints": []string{"/node/.*"}},
			},
		},
		"node_data_json_file": "node_data.json",
		"node_certificate":    spec.CertificateConfig(names),
		"consensus":           object{"election_timeout": fmt.Sprintf("%dms", cmp.Or(o.ElectionTimeout, 2*time.Second)/time.Millisecond)},
		"ledger":              object{"directory": "ledger", "read_only_directories": []string{filepath.Join("..", "..", keptDir)}},
		"snapshots":           object{"directory": "snapshots"},
		"files_cleanup":       object{"max_snapshots": 5},
		"output_files": object{
			"node_certificate_file": "node_cert.pem", "pid_file": "node.pid",
			"rpc_addresses_file": AddressesFile, "node_to_node_address_file": "node_address.json",
			"sealed_ledger_secret_location": "sealed", // stays empty unless members allow sealing
		},
	}
	if o.Attestation != nil {
		c["attestation"] = o.Attestation
	}
	command := object{"type": spec.Kind, "service_certificate_file": "service_cert.pem"}
	switch spec.Kind {
	case driver.KindJoin:
		command["join"] = spec.Join.Config()
	case driver.KindRecover:
		recover := object{
			"previous_service_identity_file":            "previous_cert.pem",
			"initial_service_certificate_validity_days": spec.RecoveredCertificateDays(),
		}
		if spec.Recover.Sealed {
			recover["previous_sealed_ledger_secret_location"], recover["sealed_resume"] = "previously_sealed", true
		}
		if spec.Recover.Sealed && spec.Release.Machine == nil {
			// A service that stopped while a node was being replaced waits for one more voter than it gets.
			// Processes start quickly, and the operator member trusts those that come later.
			recover["sealed_resume_wait"] = "10s"
		}
		command["recover"] = recover
	}
	c["command"] = command
	return c
}

// prepareStart writes the constitution and the members of a new service, and adds them to the
// configuration.
func (d *Driver) prepareStart(config object, put func(string, []byte) error, spec driver.NodeSpec) error {
	start, err := spec.Genesis.Config(spec.CertificateDays, func(name string, content []byte) (string, error) { return name, put(name, content) })
	config["command"].(object)["start"] = start
	return err
}
