//go:build linux

package local

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"strconv"

	"synod/internal/base/textfile"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/seat"
	"synod/internal/seat/parties"
)

type object = map[string]any

// Addresses says where others reach a node, and where it listens.
type Addresses struct {
	// Clients and Nodes are published, as host:port.
	Clients, Nodes string
	// Bind is the IP address on which the node listens, with the ports of the published addresses.
	Bind netip.Addr
}

// NewAddresses checks a node's addresses. Without nodes, it takes the port after that of clients. Without bind, the
// node listens on all interfaces, or only on a loopback address if it publishes one.
func NewAddresses(clients, nodes, bind string) (Addresses, error) {
	host, port, err := parties.SplitAddress(clients)
	if err != nil {
		return Addresses{}, err
	}
	if nodes == "" {
		nodes = net.JoinHostPort(host, strconv.Itoa(port+1))
	}
	_, _, err = parties.SplitAddress(nodes)
	if err != nil {
		return Addresses{}, err
	}
	a := Addresses{Clients: clients, Nodes: nodes, Bind: netip.IPv4Unspecified()}
	ip, _ := netip.ParseAddr(host) // a name leaves it invalid
	switch {
	case bind != "":
		a.Bind, err = netip.ParseAddr(bind)
	case ip.IsLoopback():
		a.Bind = ip
	case ip.Is6():
		a.Bind = netip.IPv6Unspecified()
	}
	if err != nil {
		return Addresses{}, fmt.Errorf("%q is no IP address to listen on", bind)
	}
	return a, nil
}

// own returns the IP address at which this machine reaches the node. The published one may lead here only from outside.
func (a Addresses) own() netip.Addr {
	switch {
	case !a.Bind.IsUnspecified():
		return a.Bind
	case a.Bind.Is6():
		return netip.IPv6Loopback()
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// OwnURL returns the value of seat.Config.OwnURL.
func (a Addresses) OwnURL() string { return "https://" + at(a.own(), a.Clients) }

// at returns an IP address with the port of a published address.
func at(ip netip.Addr, published string) string {
	_, port, _ := net.SplitHostPort(published)
	return net.JoinHostPort(ip.String(), port)
}

// ParseSettings reads the host's own keys of a node's configuration.
func ParseSettings(text []byte) (map[string]any, error) {
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, err
	}
	err = textfile.UnmarshalUnique(text, new(json.RawMessage))
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var settings object
	err = d.Decode(&settings)
	if err != nil || settings == nil {
		return nil, errors.New("want a JSON object with keys of a node's configuration")
	}
	return settings, nil
}

// defaults are the settings that a host may change.
func defaults(l seat.Launch) object {
	return object{
		"node_certificate": object{"curve_id": cmp.Or(l.Curve, identity.FoundingCurve)},
		// Members deploy an application in one request.
		"network":       object{"rpc_interfaces": object{"main": object{"http_configuration": object{"max_body_size": "16MB"}}}},
		"consensus":     object{"election_timeout": "4s"},
		"files_cleanup": object{"max_snapshots": 3},
		// With the primary's snapshots on its disk, a host returns without a download, and recovers quickly.
		"snapshots": object{"backup_fetch": object{"enabled": true, "max_size": "10GB"}},
	}
}

// fixed returns the settings on which package seat relies.
func (m *Machine) fixed(l seat.Launch) object {
	a := m.Addresses
	settings := object{
		"command": l.Command,
		"network": object{
			"node_to_node_interface": object{"bind_address": at(a.Bind, a.Nodes), "published_address": a.Nodes},
			"rpc_interfaces":         object{"main": object{"bind_address": at(a.Bind, a.Clients), "published_address": a.Clients}},
		},
		"node_data_json_file": seat.NodeDataFile,
		"node_certificate":    object{"initial_validity_days": l.CertificateDays},
		"ledger":              object{"directory": seat.LedgerDir, "fetch_missing_files": true},
		"snapshots":           object{"directory": seat.SnapshotsDir},
		"output_files":        object{"node_certificate_file": seat.NodeCertificateFile, "pid_file": "node.pid"},
	}
	if !m.Virtual {
		settings["attestation"] = object{"require_hardware": true}
	}
	return settings
}

// config returns a node's whole configuration.
func (m *Machine) config(l seat.Launch) ([]byte, error) {
	fixed := m.fixed(l)
	key := overlap(m.Settings, fixed)
	if key != "" {
		return nil, fmt.Errorf("the seat sets %s itself: remove that key", key)
	}
	whole := merged(merged(defaults(l), m.Settings), fixed)
	certificate, _ := whole["node_certificate"].(object)
	names, _ := certificate["subject_alt_names"].([]any)
	host, _, _ := net.SplitHostPort(m.Addresses.Clients)
	certificate["subject_alt_names"] = append([]any{identity.SANOf(host), identity.SANOf(m.Addresses.own().String())}, names...)
	return json.MarshalIndent(whole, "", "  ")
}

// Check finds now what would stop each node at its start.
func (m *Machine) Check() error {
	text, err := m.config(seat.Launch{
		CertificateDays: 1, Command: object{"type": "Join", "join": object{"target_rpc_address": m.Addresses.Clients}},
	})
	if err != nil {
		return err
	}
	_, err = config.Parse(text)
	return err
}

// merged returns the keys of both objects. Where both have a value that is no object, the second counts.
func merged(first, second object) object {
	both := maps.Clone(first)
	for key, value := range second {
		inner, isObject := value.(object)
		if isObject {
			before, _ := both[key].(object)
			value = merged(merged(object{}, before), inner)
		}
		both[key] = value
	}
	return both
}

// overlap returns the path of a value that both objects set, or "".
func overlap(own, fixed object) string {
	for key, value := range fixed {
		given, has := own[key]
		if !has {
			continue
		}
		inner, isObject := value.(object)
		givenInner, givenIsObject := given.(object)
		if !isObject || !givenIsObject || key == "command" {
			return key
		}
		below := overlap(givenInner, inner)
		if below != "" {
			return key + "." + below
		}
	}
	return ""
}
