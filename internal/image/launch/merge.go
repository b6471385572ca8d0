package launch

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"synod/internal/node/config"
	"synod/internal/node/logfmt"
)

// Options describe the machine that Merge makes a configuration for.
type Options struct {
	// SecurityPolicy says that PolicyFile has the document, and that its digest is the host data of
	// SEV-SNP. Members can then read the document in the join policy.
	SecurityPolicy bool
}

// Node is what the init needs to start a node.
type Node struct {
	Config    []byte // the node's configuration
	LogLevel  string
	LogFormat string   // logging.format
	Files     []string // names in the disk's root, sorted; Config expects copies in FilesDir
	IP        *IP      // nil: DHCP
	Time      *Time    // nil: nothing corrects the clock
	Recovers  bool     // from the ledger on the disk
	// Seat is nil unless the values have that key. Config is then nil: merge Seat.NodeValues for each node.
	Seat *Seat
}

// Merge makes a node's configuration from a launch document and the node's values. Both can be hostile.
func Merge(document, values []byte, o Options) (*Node, error) {
	own, _ := decode(values, ValuesSizeMax) // mergeNode has the error, after those of the document
	_, hasSeat := own["seat"]
	if hasSeat {
		return mergeSeat(document, own, o)
	}
	n, _, err := mergeNode(document, values, o)
	return n, err
}

func mergeNode(document, values []byte, o Options) (*Node, *config.Config, error) {
	n := &Node{}
	root, err := n.readDocument(document)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", DocumentFile, err)
	}
	if err := n.addValues(root, values); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", ValuesFile, err)
	}
	set(root, "ledger.directory", DataDir+"/"+LedgerDir)
	set(root, "ledger.read_only_directories", []string{DataDir + "/" + KeptDir})
	set(root, "snapshots.directory", DataDir+"/"+SnapshotsDir)
	set(root, "attestation.snp_endorsements_cache_directory", DataDir+"/"+EndorsementsDir)
	set(root, "output_files.node_certificate_file", OutputDir+"/"+NodeCertificateFile)
	set(root, "output_files.pid_file", OutputDir+"/node.pid")
	set(root, "output_files.sealed_ledger_secret_location", DataDir+"/"+SealedDir)
	set(root, digestKey, fmt.Sprintf("%x", sha256.Sum256(document)))
	if o.SecurityPolicy {
		set(root, "attestation.snp_security_policy_file", PolicyFile)
	}
	n.Config = encode(root)
	c, err := config.Parse(n.Config)
	if err == nil && len(c.Findings) > 0 {
		// Some keys of CCF are translated to paths, and members should approve no key without an effect.
		err = fmt.Errorf("%s. Remove the key", c.Findings[0])
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s and %s do not make a valid configuration: %w", DocumentFile, ValuesFile, err)
	}
	n.LogFormat, n.Recovers = c.Logging.Format, c.Command.Type == config.CommandRecover
	return n, c, nil
}

// CheckDocument returns an error if no machine starts with a launch document.
func CheckDocument(document []byte) error {
	_, err := Merge(document, []byte(`{"command": {"type": "Join", "join": {"target_rpc_address": "192.0.2.1:8000"}}}`), Options{})
	return errors.Unwrap(err) // the values are not the cause
}

// readDocument returns the document's part of the configuration.
func (n *Node) readDocument(text []byte) (object, error) {
	root, err := decode(text, DocumentSizeMax)
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(text) { // the join policy stores these bytes as text
		return nil, errors.New("it is UTF-16: save it as UTF-8")
	}
	for _, key := range keysOf(root) {
		if key != "log_level" && key != "node" && key != "time" {
			return nil, fmt.Errorf("unknown key %s: a launch document has log_level, time and node", place{key})
		}
	}
	n.LogLevel = "Info"
	if level, ok := root["log_level"]; ok {
		n.LogLevel, _ = level.(string)
	}
	if _, err := logfmt.ParseLevel(n.LogLevel); err != nil {
		return nil, err
	}
	if servers, ok := root["time"]; ok {
		n.Time, err = readTime(servers)
		if err != nil {
			return nil, fmt.Errorf("time: %w", err)
		}
	}
	node, ok := root["node"].(object)
	if !ok {
		return nil, errors.New(`it needs the key "node", an object with keys of a node's configuration`)
	}
	return node, checkDocument(node, nil)
}

func checkDocument(o object, in place) error {
	for _, key := range keysOf(o) {
		p := in.at(key)
		who, above := p.owner()
		inner, isObject := o[key].(object)
		_, isSwitch := o[key].(bool)
		switch {
		case who == ofValues, who == ofValuesFile, p[0] == "command":
			return fmt.Errorf("the key %s differs between nodes: move it to %s", p, ValuesFile)
		case strings.Join(p, ".") == digestKey:
			return fmt.Errorf("the image computes the key %s: remove it", p)
		case who == ofInit, !isObject && !isSwitch && pathKey.MatchString(key):
			return fmt.Errorf("the key %s names a path, and the image chooses all paths: remove it", p)
		case isObject:
			if err := checkDocument(inner, p); err != nil {
				return err
			}
		case above:
			return fmt.Errorf("the key %s is not an object", p)
		}
	}
	return nil
}

// addValues checks the node's values, and adds them to root.
func (n *Node) addValues(root object, text []byte) error {
	values, err := decode(text, ValuesSizeMax)
	if err != nil {
		return err
	}
	joins := dropOtherCommands(values)
	if joins && get(values, "command.service_certificate_file") == nil {
		set(values, "command.service_certificate_file", ServiceCertificateFile)
	}
	if _, err := n.checkValue(values, nil); err != nil {
		return err
	}
	slices.Sort(n.Files)
	if n.Files = slices.Compact(n.Files); len(n.Files) > FilesMax {
		return fmt.Errorf("it names %d files, want at most %d", len(n.Files), FilesMax)
	}
	if !joins {
		set(values, "command.service_certificate_file", OutputDir+"/"+ServiceCertificateFile)
	}
	switch get(values, previouslySealedKey) {
	case nil, "":
	case PreviouslySealedDir:
		set(values, previouslySealedKey, DataDir+"/"+PreviouslySealedDir)
	default:
		return fmt.Errorf("%s can only be %q", previouslySealedKey, PreviouslySealedDir)
	}
	if ip, ok := values["ip"]; ok {
		if n.IP, err = readIP(ip); err != nil {
			return fmt.Errorf("ip: %w", err)
		}
		delete(values, "ip")
	}
	published, _ := get(values, "network.rpc_interfaces").(object)
	known, _ := get(root, "network.rpc_interfaces").(object)
	for _, name := range keysOf(published) {
		if known[name] == nil {
			return fmt.Errorf("the launch document has no interface %s", place{name})
		}
	}
	overlay(root, values)
	return nil
}

// checkValue refuses keys that owners does not give to the values. It returns v with the paths of
// the files' copies in place of their names.
func (n *Node) checkValue(v any, p place) (any, error) {
	who, above := p.owner()
	switch {
	case who == ofValues:
		return v, nil
	case who == ofValuesFile:
		return n.addFiles(v, p)
	case !above:
		return nil, fmt.Errorf("the key %s is not one of a node's values: remove it. Settings belong in %s", p, DocumentFile)
	}
	var err error
	if list, ok := v.([]any); ok && slices.Equal(p, place{"command", "start", "members"}) {
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = n.checkValue(list[i], p.at("[]"))
		}
		return list, err
	}
	o, ok := v.(object)
	if !ok {
		return nil, fmt.Errorf("the key %s has a value of the wrong type", p)
	}
	for _, key := range keysOf(o) {
		if o[key], err = n.checkValue(o[key], p.at(key)); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// plainName has no $, which a node would take for a variable.
var plainName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.+@-]{0,127}$`)

func isOwnFile(name string) bool {
	return plainName.MatchString(name) && name != DocumentFile && name != ValuesFile
}

const wantOwnFile = "want the name of a file of its own in the disk's root, of letters, digits and _.+@-"

func (n *Node) addFiles(v any, p place) (_ any, err error) {
	switch v := v.(type) {
	case nil:
		return v, nil
	case []any:
		for i := 0; i < len(v) && err == nil; i++ {
			v[i], err = n.addFiles(v[i], p)
		}
		return v, err
	case string:
		if v == "" {
			return v, nil
		}
		if !isOwnFile(v) {
			return nil, fmt.Errorf("the key %s is %.80q: %s", p, v, wantOwnFile)
		}
		n.Files = append(n.Files, v)
		return FilesDir + "/" + v, nil
	}
	return nil, fmt.Errorf("the key %s is not a file name", p)
}

// overlay adds the keys of from to to. The two have only objects in common.
func overlay(to, from object) {
	for key, v := range from {
		if inner, ok := to[key].(object); ok {
			more, _ := v.(object)
			overlay(inner, more)
		} else {
			to[key] = v
		}
	}
}
