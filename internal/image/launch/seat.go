package launch

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"synod/internal/crypto/identity"
	"synod/internal/node/config"
)

// loopback is the address at which the init reaches its node.
const loopback = "127.0.0.1"

// Seat is the key seat of the values. With it, the init keeps a host's seat filled, and writes the values of each
// node itself. All files are in the disk's root.
type Seat struct {
	HostCertificateFile string
	HostKeyFile         string
	TrustFile           string     // can be "" with Start
	Peers               []string   // host:port
	Start               *SeatStart // nil except on the first machine
	// OwnAddress leads from the init to its node.
	OwnAddress string

	common []byte // the values of all its nodes
}

// SeatStart describes a new service.
type SeatStart struct {
	PartyFiles        []string
	RecoveryThreshold int // 0: more than half of the members
	ActionFiles       []string
}

// PublicFiles returns the files that the seat names, except HostKeyFile.
func (s *Seat) PublicFiles() []string {
	names := []string{s.HostCertificateFile}
	if s.TrustFile != "" {
		names = append(names, s.TrustFile)
	}
	if s.Start != nil {
		names = slices.Concat(names, s.Start.PartyFiles, s.Start.ActionFiles)
	}
	return names
}

// NodeValues returns the values of one of the seat's nodes. They are as hostile as a host's, and go through Merge.
// certificateDays counts unless the host has chosen a validity.
func (s *Seat) NodeValues(command map[string]any, dataFile string, certificateDays uint64) ([]byte, error) {
	const validityKey = "node_certificate.initial_validity_days"
	values, err := decode(s.common, ValuesSizeMax)
	if err != nil {
		return nil, err
	}
	values["command"] = command
	values["node_data_json_file"] = dataFile
	if get(values, validityKey) == nil {
		set(values, validityKey, certificateDays)
	}
	return encode(values), nil
}

// mergeSeat is Merge for values with the key seat.
func mergeSeat(document []byte, values object, o Options) (*Node, error) {
	s, err := takeSeat(values)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ValuesFile, err)
	}
	// What would stop each node must stop the machine now.
	values["command"] = object{"type": "Join", "join": object{"target_rpc_address": "192.0.2.1:8000"}}
	n, c, err := mergeNode(document, encode(values), o)
	if err != nil {
		return nil, err
	}
	delete(values, "command")
	s.OwnAddress, err = ownAddress(c)
	if err == nil && !c.Ledger.WantsAllFiles { // an image of 0.6.0 does not fetch by default
		err = errors.New("a seat needs a launch document with ledger.fetch_missing_files, or it could never delete its earlier nodes' files")
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", DocumentFile, err)
	}
	set(values, "node_certificate.subject_alt_names", seatNames(c))
	s.common = encode(values)
	n.Seat, n.Config, n.Files = s, nil, nil
	serviceData, _ := values["service_data_json_file"].(string)
	if serviceData != "" {
		n.Files = []string{serviceData}
	}
	err = s.checkFiles(n.Files)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ValuesFile, err)
	}
	return n, nil
}

// takeSeat reads the key seat, and removes it.
func takeSeat(values object) (*Seat, error) {
	for _, key := range []string{"command", "node_data_json_file"} {
		_, has := values[key]
		if has {
			return nil, fmt.Errorf("a seat sets %s for each of its nodes: remove that key, or the key seat", key)
		}
	}
	s, err := readSeat(values["seat"])
	if err != nil {
		return nil, fmt.Errorf("seat: %w", err)
	}
	delete(values, "seat")
	return s, nil
}

func readSeat(v any) (*Seat, error) {
	const keys = "host_certificate_file, host_key_file, trust_file, peers or start"
	o, ok := v.(object)
	if !ok {
		return nil, errors.New("want an object with " + keys)
	}
	s := &Seat{}
	var start object
	err := readFields(o, keys, map[string]field{
		"host_certificate_file": {&s.HostCertificateFile, `"host_cert.pem"`},
		"host_key_file":         {&s.HostKeyFile, `"host_privk.pem"`},
		"trust_file":            {&s.TrustFile, `"trust.json"`},
		"peers":                 {&s.Peers, `["10.0.0.5:8000"]`},
		"start":                 {&start, `{"party_files": ["a_party.json"]}`},
	})
	switch {
	case err != nil:
		return nil, err
	case s.HostCertificateFile == "" || s.HostKeyFile == "":
		return nil, errors.New("it needs host_certificate_file and host_key_file, as from synod seat keygen")
	case start == nil && (s.TrustFile == "" || len(s.Peers) == 0):
		return nil, errors.New("it needs trust_file and peers to find its service, or start to found one")
	case start == nil:
		return s, nil
	}
	s.Start = &SeatStart{}
	err = readFields(start, "party_files, recovery_threshold or action_files", map[string]field{
		"party_files":        {&s.Start.PartyFiles, `["a_party.json"]`},
		"recovery_threshold": {&s.Start.RecoveryThreshold, "2"},
		"action_files":       {&s.Start.ActionFiles, `["actions.js"]`},
	})
	if err == nil && len(s.Start.PartyFiles) == 0 {
		err = errors.New("it needs party_files, with the file of each founder")
	}
	if err != nil {
		return nil, fmt.Errorf("start: %w", err)
	}
	return s, nil
}

// checkFiles checks the names of the seat's files. others are those that the values name besides.
func (s *Seat) checkFiles(others []string) error {
	public := slices.Concat(s.PublicFiles(), others)
	if slices.Contains(public, s.HostKeyFile) {
		return fmt.Errorf("%.80q is seat.host_key_file, and another key names it too: keep the host's key in a file of its own", s.HostKeyFile)
	}
	if len(public) >= FilesMax {
		return fmt.Errorf("it names %d files, want at most %d", len(public)+1, FilesMax)
	}
	for _, name := range append(public, s.HostKeyFile) {
		if !isOwnFile(name) || name == SeatDir {
			return fmt.Errorf("seat names the file %.80q: %s", name, wantOwnFile)
		}
	}
	return nil
}

// ownAddress finds an interface that the init can use as the other hosts do. It prefers main.
func ownAddress(c *config.Config) (string, error) {
	names := append([]string{"main"}, keysOf(c.Network.RPCInterfaces)...)
	for _, name := range names {
		itf := c.Network.RPCInterfaces[name]
		host, port, _ := net.SplitHostPort(itf.BindAddress) // a missing main has no host
		if host == "0.0.0.0" && port != "0" && itf.Protocol == config.DefaultProtocol && itf.Authority == config.AuthorityService {
			return net.JoinHostPort(loopback, port), nil
		}
	}
	return "", errors.New("a seat needs a launch document with a TCP interface that has the service's certificate, and listens on 0.0.0.0 at a fixed port")
}

// seatNames returns the names in the certificate of a seat's node. Hosts reach it at its published addresses, and the
// init at loopback.
func seatNames(c *config.Config) []string {
	names := slices.Clone(c.NodeCertificate.SubjectAltNames)
	hosts := []string{loopback}
	for _, name := range keysOf(c.Network.RPCInterfaces) {
		host, _, _ := net.SplitHostPort(c.Network.RPCInterfaces[name].PublishedAddress) // without one, the node adds the machine's
		if host != "" && !net.ParseIP(host).IsUnspecified() {
			hosts = append(hosts, host)
		}
	}
	for _, host := range hosts {
		name := identity.SANOf(host)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
