package process

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"

	"synod/internal/net/transport"
)

// EndorsementsDir keeps the certificates of the CPU for all nodes of a network. It is
// relative to a node's directory.
const EndorsementsDir = "../../endorsements"

// attestation completes the part "attestation" of the nodes' configuration. Who asks for evidence
// does not want virtual nodes if the hardware cannot be used. The result is nil if there is no such
// part.
func attestation(part json.RawMessage) (json.RawMessage, error) {
	if part = bytes.TrimSpace(part); len(part) == 0 || string(part) == "null" {
		return nil, nil
	}
	var keys map[string]json.RawMessage
	if err := json.Unmarshal(part, &keys); err != nil {
		return nil, fmt.Errorf("nodes.attestation is not a JSON object: %w", err)
	}
	for key, value := range map[string]any{"require_hardware": true, "snp_endorsements_cache_directory": EndorsementsDir} {
		if keys[key] != nil {
			continue
		}
		text, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		keys[key] = text
	}
	return json.Marshal(keys)
}

// variable is a name in the values of attestation, such as $Fabric_NodeIPOrFQDN:2377.
var variable = regexp.MustCompile(`\$([A-Za-z_][A-Za-z0-9_]*)`)

// environment returns the environment of nodes. It has nothing but the variables that they need to
// find files about the machine, and servers. Without attestation, nodes are virtual on all machines.
func environment(attestation json.RawMessage) []string {
	env := append(transport.ProxyEnvironment(), "SYNOD_FETCH_MISSING_FILES=true", "SYNOD_LARGE_LEDGER_FILES=true")
	if attestation == nil {
		return append(env, "CCF_PLATFORM_OVERRIDE=Virtual")
	}
	names := map[string]bool{"UVM_SECURITY_CONTEXT_DIR": true} // of Azure's confidential containers
	for _, match := range variable.FindAllSubmatch(attestation, -1) {
		names[string(match[1])] = true
	}
	for name := range names {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}
