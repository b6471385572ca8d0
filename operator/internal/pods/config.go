package pods

import (
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"synod/internal/crypto/identity"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

type object = map[string]any

const (
	// dataDir is the directory of a node's disk. The image's working directory is the same.
	dataDir = "/var/lib/synod"
	// configDir has the files of the node's ConfigMap.
	configDir = "/etc/synod"
)

// allButJoin matches all paths except /node/join. All releases support this way to close an
// endpoint.
var allButJoin = []string{"/(?:app|gov)(?:/.*)?", "/node/(?:[^j]|j[^o]).*"}

// names returns the names and addresses in the certificates of a network's nodes.
func names(k key, clusterDomain string, resource *v1alpha1.Network, balancer string) []string {
	all := append(serviceNames(k, "", clusterDomain), serviceNames(k, suffixPrimary, clusterDomain)...)
	all = append(all, "localhost", "127.0.0.1", "::1") // for kubectl port-forward
	if balancer != "" {
		all = append(all, balancer)
	}
	all = append(all, resource.Spec.Service.Names...)
	slices.Sort(all)
	return slices.Compact(all)
}

// serviceNames returns the names of one of a network's Services inside the cluster.
func serviceNames(k key, suffix, clusterDomain string) []string {
	host := k.name + suffix + "." + k.namespace
	return []string{k.name + suffix, host, host + ".svc", host + ".svc." + clusterDomain}
}

// config returns the files of a node's ConfigMap: its configuration, and what this names.
func config(k key, resource *v1alpha1.Network, ordinal int, spec driver.NodeSpec, service *corev1.Service, hosts []string) (map[string]string, error) {
	every := "0.0.0.0"
	if len(service.Spec.IPFamilies) > 0 && service.Spec.IPFamilies[0] == corev1.IPv6Protocol {
		every = "::"
	}
	alternatives := []string{}
	for _, host := range append(hosts, spec.Hosts...) {
		alternatives = append(alternatives, identity.SANOf(host))
	}
	files := map[string]string{}
	put := func(name, text string) string {
		files[name] = text
		return configDir + "/" + name
	}
	about, err := json.Marshal(object{"zone": spec.Zone, "ordinal": ordinal, "release": spec.Release.Name, "network": k.name})
	if err != nil {
		return nil, err
	}
	c := object{
		"network": object{
			"node_to_node_interface": object{"bind_address": hostPort(every, portNodes)},
			"rpc_interfaces": object{
				"main": object{
					"bind_address":       hostPort(every, portClients),
					"http_configuration": object{"max_body_size": "64MB"}, // members deploy an application in one request
					"accepted_endpoints": allButJoin,
				},
				// The name sorts before "main", because nodes tell each other the address of their
				// first interface. The NetworkPolicy keeps clients away from it.
				"joins": object{"bind_address": hostPort(every, portJoins), "accepted_endpoints": []string{"/node/.*"}},
				// Other interfaces respond only once the node has a certificate of the service.
				"self": object{
					"bind_address": hostPort(every, portSelf), "accepted_endpoints": []string{"/node/state", "/node/network"},
					"endorsement": object{"authority": "Node"},
				},
			},
		},
		"node_data_json_file": put("node_data.json", string(about)),
		"node_certificate":    spec.CertificateConfig(alternatives),
		"consensus":           object{"election_timeout": "2000ms"},
		"ledger":              object{"directory": LedgerDir, "fetch_missing_files": true},
		"snapshots":           object{"directory": SnapshotsDir},
		"files_cleanup":       object{"max_snapshots": 5},
		"output_files": object{
			"node_certificate_file": "node_cert.pem", "pid_file": "node.pid",
			"sealed_ledger_secret_location": SealedDir, // stays empty unless members allow sealing
		},
	}
	command := object{"type": spec.Kind, "service_certificate_file": "service_cert.pem"}
	switch spec.Kind {
	case driver.KindStart:
		store := func(name string, content []byte) (string, error) { return put(name, string(content)), nil }
		if command["start"], err = spec.Genesis.Config(spec.CertificateDays, store); err != nil {
			return nil, err
		}
	case driver.KindJoin:
		command["service_certificate_file"] = put("service_cert.pem", spec.Join.ServiceCertificate)
		command["join"] = spec.Join.Config()
	case driver.KindRecover:
		recover := object{
			"previous_service_identity_file":            put("previous_cert.pem", spec.Recover.PreviousCertificate),
			"initial_service_certificate_validity_days": spec.RecoveredCertificateDays(),
		}
		if spec.Recover.Sealed {
			recover["previous_sealed_ledger_secret_location"], recover["sealed_resume"] = PreviouslySealedDir, true
		}
		command["recover"] = recover
	default:
		return nil, fmt.Errorf("unknown kind of start: %q", spec.Kind)
	}
	c["command"] = command
	if c["attestation"], err = attestation(resource); err != nil {
		return nil, err
	}
	if c["attestation"] == nil {
		delete(c, "attestation")
	}
	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return nil, err
	}
	put("node.json", string(text))
	return files, nil
}

// attestation returns the part "attestation" of a node's configuration, nil if the node is virtual.
// Users who ask for evidence do not want virtual nodes if the hardware cannot be used.
func attestation(resource *v1alpha1.Network) (any, error) {
	if !attested(resource) {
		return nil, nil
	}
	part := object{}
	if err := json.Unmarshal(resource.Spec.Pod.Attestation.Raw, &part); err != nil {
		return nil, fmt.Errorf("spec.pod.attestation is not a JSON object: %w", err)
	}
	if part["require_hardware"] == nil {
		part["require_hardware"] = true
	}
	return part, nil
}

// attested reports whether a network's nodes use the hardware of their machines.
func attested(resource *v1alpha1.Network) bool {
	return resource.Spec.Pod.Attestation != nil && len(resource.Spec.Pod.Attestation.Raw) > 0
}
