package launch

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"synod/internal/base/textfile"
)

// owner says who chooses a key of a node's configuration.
type owner int

const (
	ofDocument owner = iota
	ofValues
	ofValuesFile // a value that names files in the disk's root
	ofInit
)

const (
	previouslySealedKey = "command.recover.previous_sealed_ledger_secret_location"
	// digestKey tells a node that it runs in the image, and which document the init has bound.
	digestKey = "attestation.launch_document_sha256"
)

// owners has all keys that are not the document's. * stands for any key, [] for a list's elements.
var owners = map[string]owner{
	"ip": ofValues, // not a key of the node: see IP

	"network.node_to_node_interface.published_address": ofValues,
	"network.rpc_interfaces.*.published_address":       ofValues,
	"node_certificate.subject_alt_names":               ofValues,
	"node_certificate.initial_validity_days":           ofValues,
	"node_data_json_file":                              ofValuesFile,
	"service_data_json_file":                           ofValuesFile,

	"command.type":                     ofValues,
	"command.service_certificate_file": ofValuesFile,

	"command.start.constitution_files":                        ofValuesFile,
	"command.start.members.[].certificate_file":               ofValuesFile,
	"command.start.members.[].encryption_public_key_file":     ofValuesFile,
	"command.start.members.[].data_json_file":                 ofValuesFile,
	"command.start.members.[].recovery_role":                  ofValues,
	"command.start.service_configuration":                     ofValues,
	"command.start.initial_service_certificate_validity_days": ofValues,
	"command.start.service_subject_name":                      ofValues,
	"command.start.cose_signatures":                           ofValues,

	"command.join.target_rpc_address":                   ofValues,
	"command.join.retry_timeout":                        ofValues,
	"command.join.follow_redirect":                      ofValues,
	"command.join.reader":                               ofValues,
	"command.join.fetch_recent_snapshot":                ofValues,
	"command.join.fetch_snapshot_max_attempts":          ofValues,
	"command.join.fetch_snapshot_retry_interval":        ofValues,
	"command.join.fetch_snapshot_max_size":              ofValues,
	"command.join.host_data_transparent_statement_path": ofValuesFile,

	"command.recover.previous_service_identity_file":            ofValuesFile,
	"command.recover.initial_service_certificate_validity_days": ofValues,
	"command.recover.sealed_resume":                             ofValues,
	"command.recover.sealed_resume_wait":                        ofValues,
	previouslySealedKey:                                         ofValues, // only PreviouslySealedDir

	digestKey: ofInit,

	"attestation.tdx_collateral_file":              ofInit,
	"attestation.snp_security_policy_file":         ofInit,
	"attestation.snp_uvm_endorsements_file":        ofInit,
	"attestation.snp_endorsements_file":            ofInit,
	"attestation.snp_endorsements_cache_directory": ofInit,
	"ledger.directory":                             ofInit,
	"ledger.read_only_directories":                 ofInit,
	"snapshots.directory":                          ofInit,
	"snapshots.read_only_directory":                ofInit,
	"output_files":                                 ofInit,
}

// pathKey matches the names of keys with paths. So a new one does not become the document's by default.
var pathKey = regexp.MustCompile(`(^|_)(file|files|directory|directories|dir|path|location)$`)

// NamesPath reports whether the name of a key is that of a key with paths.
func NamesPath(key string) bool { return pathKey.MatchString(key) }

// place is the path of a JSON value. It is a list, because keys can have dots.
type place []string

func (p place) String() string { return fmt.Sprintf("%.120q", strings.Join(p, ".")) }

func (p place) at(key string) place { return append(slices.Clip(p), key) }

// owner returns the owner of a place that owners lists. above is true if it lists places below it.
func (p place) owner() (who owner, above bool) {
	for pattern, o := range owners {
		parts := strings.Split(pattern, ".")
		if len(parts) < len(p) || !slices.EqualFunc(parts[:len(p)], p, func(a, b string) bool { return a == "*" || a == b }) {
			continue
		}
		if len(parts) == len(p) {
			return o, false
		}
		above = true
	}
	return ofDocument, above
}

type object = map[string]any

func keysOf[V any](o map[string]V) []string { return slices.Sorted(maps.Keys(o)) }

// decode reads a JSON object, in which no key appears twice.
func decode(text []byte, most int) (object, error) {
	if len(text) > most {
		return nil, fmt.Errorf("it has more than %d bytes", most)
	}
	text, err := textfile.Decode(text)
	if err == nil {
		err = textfile.UnmarshalUnique(text, new(json.RawMessage))
	}
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var root object
	if d.Decode(&root) != nil || root == nil {
		return nil, errors.New("it is not a JSON object")
	}
	return root, nil
}

// field is where the value of a key goes, and an example of it for errors.
type field struct {
	to      any
	example string
}

// readFields decodes the keys of o. Unlike encoding/json, it refuses a key in another case.
func readFields(o object, names string, fields map[string]field) error {
	for _, key := range keysOf(o) {
		f, known := fields[key]
		if !known {
			return fmt.Errorf("unknown key %s: want %s", place{key}, names)
		}
		text := encode(o[key])
		err := json.Unmarshal(text, f.to)
		if err != nil {
			return fmt.Errorf("%s is %.80s, want a value such as %s", key, text, f.example)
		}
	}
	return nil
}

// encode does not indent: a few kilobytes of nested lists would fill the machine's memory.
func encode(v any) []byte {
	text, _ := json.Marshal(v) // cannot fail for decoded values
	return text
}

// parent returns the object that has, or would have, the last key of a path with dots. It is nil
// if that object is missing.
func parent(root object, path string) (o object, key string) {
	for {
		first, rest, more := strings.Cut(path, ".")
		if !more {
			return root, first
		}
		root, _ = root[first].(object)
		path = rest
	}
}

func get(root object, path string) any {
	o, key := parent(root, path)
	return o[key]
}

// set sets the value at a path with dots, and creates the objects above it.
func set(root object, path string, value any) {
	first, rest, more := strings.Cut(path, ".")
	if !more {
		root[first] = value
		return
	}
	inner, ok := root[first].(object)
	if !ok {
		inner = object{}
		root[first] = inner
	}
	set(inner, rest, value)
}

// dropOtherCommands removes the commands that command.type does not select. A node does not read
// them, so their files need not exist.
func dropOtherCommands(root object) (joins bool) {
	command, _ := root["command"].(object)
	kind, _ := command["type"].(string)
	for _, other := range []string{"Start", "Join", "Recover"} {
		if kind != other {
			delete(command, strings.ToLower(other))
		}
	}
	if kind != "Join" { // the node writes this file
		delete(command, "service_certificate_file")
	}
	return kind == "Join"
}
