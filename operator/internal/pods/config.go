package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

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

// names returns the names and addresses in the certificates of a network's nodes.
func names(k key, clusterDomain string, resource *v1alpha1.Network, balancer string) []string {
	all := append(serviceNames(k, "", clusterDomain), serviceNames(k, suffixPrimary, clusterDomain)...)
	all = append(all, "localhost", "127.0.0.1", "::1") // for kubectl port-forward
	all = append(all, outsideNames(resource, balancer)...)
	slices.Sort(all)
	return slices.Compact(all)
}

// outsideNames returns those names that can change during a network's life.
func outsideNames(resource *v1alpha1.Network, balancer string) []string {
	all := slices.Clone(resource.Spec.Service.Names)
	if resource.Spec.Service.Host != "" {
		all = append(all, resource.Spec.Service.Host)
	}
	if balancer != "" {
		all = append(all, balancer)
	}
	return all
}

// Hosts implements driver.Naming.
func (d *Driver) Hosts(ctx context.Context, network string) ([]string, error) {
	k, err := keyOf(network)
	if err != nil {
		return nil, err
	}
	resource, err := d.resource(ctx, k)
	if resource == nil {
		return nil, err
	}
	service := &corev1.Service{}
	err = d.o.Client.Get(ctx, k.object(k.name), service)
	if client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("read Service %s: %w", k, err)
	}
	// A new load balancer gets its address soon. Nodes that started before that would have to be replaced again.
	balancer := balancerOf(service)
	if balancer == "" && wantsBalancer(service) {
		return nil, nil
	}
	return outsideNames(resource, balancer), nil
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
	about, err := spec.NodeData(k.name, ordinal)
	if err != nil {
		return nil, err
	}
	l := driver.Layout{
		Clients: hostPort(every, portClients), Nodes: hostPort(every, portNodes), Self: hostPort(every, portSelf),
		Joins:     hostPort(every, portJoins), // the NetworkPolicy keeps clients away from it
		LedgerDir: LedgerDir, SnapshotsDir: SnapshotsDir, SealedDir: SealedDir, PreviouslySealedDir: PreviouslySealedDir,
		NodeDataFile: put("node_data.json", string(about)), ServiceCertificateFile: "service_cert.pem",
		SubjectAltNames: alternatives, FetchMissingFiles: true,
	}
	switch spec.Kind {
	case driver.KindStart:
		store := func(name string, content []byte) (string, error) { return put(name, string(content)), nil }
		l.Start, err = spec.Genesis.Config(spec.CertificateDays, store)
		if err != nil {
			return nil, err
		}
	case driver.KindJoin:
		l.ServiceCertificateFile = put("service_cert.pem", spec.Join.ServiceCertificate)
	case driver.KindRecover:
		l.PreviousCertificateFile = put("previous_cert.pem", spec.Recover.PreviousCertificate)
	default:
		return nil, fmt.Errorf("unknown kind of start: %q", spec.Kind)
	}
	l.Attestation, err = attestation(resource)
	if err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(spec.Config(l), "", "  ")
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
