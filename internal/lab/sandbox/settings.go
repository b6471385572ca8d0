package sandbox

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"synod/internal/base/textfile"
	"synod/internal/lab/launcher"
	"synod/internal/node/config"
)

type object = map[string]any

// ClientInterface is the path of the interface for clients in Settings.
const ClientInterface = "network.rpc_interfaces.main"

// Settings are keys of the nodes' configuration that replace the sandbox's own. Each is a path
// with dots, such as "ledger.chunk_size". Lists and objects are []any and map[string]any.
type Settings map[string]any

// applyTo sets the keys in a configuration. The order puts an object before the keys inside it.
func (s Settings) applyTo(cfg launcher.Config) {
	for _, path := range slices.Sorted(maps.Keys(s)) {
		cfg.Set(path, s[path])
	}
}

// ReadSettings reads a node's configuration file of any release. It leaves out the command and the
// names of the files that the sandbox makes. Clients use the interface primary_rpc_interface, or
// else the first by name.
func ReadSettings(file string, warnings io.Writer) (Settings, error) {
	if _, err := config.Load(file, 0); err != nil {
		return nil, err
	}
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	var s Settings
	text, findings, err := config.Translate(text)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	interfaces := s["network"].(object)["rpc_interfaces"].(object) // Load has checked them
	name := "primary_rpc_interface"
	if interfaces[name] == nil {
		name = slices.Min(slices.Collect(maps.Keys(interfaces)))
	}
	if interfaces["main"] == nil {
		interfaces["main"] = interfaces[name]
		delete(interfaces, name)
	}
	// The sandbox has keys of its own in these objects.
	for _, path := range []string{"network", "network.rpc_interfaces", "ledger", "snapshots", "node_certificate"} {
		inner, _ := s[path].(object)
		delete(s, path)
		for key, value := range inner {
			s[path+"."+key] = value
		}
	}
	for _, path := range []string{"command", "output_files", "ledger.directory", "snapshots.directory"} {
		delete(s, path)
	}
	for _, f := range findings {
		fmt.Fprintf(warnings, "warning: %s\n", f)
	}
	return s, nil
}

// address returns the settings for the address of the i-th node.
func (s *sandbox) address(i int) Settings {
	text := launcher.FreeAddress
	if i < len(s.Addresses) {
		text = s.Addresses[i]
	}
	bind, published, _ := strings.Cut(text, ",")
	return Settings{ClientInterface + ".bind_address": bind, ClientInterface + ".published_address": published}
}

// complete applies Settings to a node's configuration. The certificate keeps the address at which
// the sandbox itself reaches the node.
func (s *sandbox) complete(cfg launcher.Config) {
	const key = "node_certificate.subject_alt_names"
	s.Settings.applyTo(cfg)
	if names, _ := cfg.Get(key).([]any); len(names) > 0 {
		cfg.Set(key, append(slices.Clip(names), "iPAddress:127.0.0.1"))
	}
}
