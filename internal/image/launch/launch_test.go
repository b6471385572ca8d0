package launch

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"synod/internal/node/config"
)

const joinCommand = `"command": {"type": "Join", "join": {"target_rpc_address": "10.0.0.4:8000"}}`

func TestSplitGivesAllNodesOneDocument(t *testing.T) {
	var first []byte
	for own, files := range map[string][]string{
		joinCommand + `, "ip": {"address": "10.0.0.5/24"}, "node_data_json_file": "data.json"`:                                                                  {"data.json", "service_cert.pem"},
		`"command": {"type": "Start", "service_certificate_file": "/x", "start": {"constitution_files": ["c.js"], "members": [{"certificate_file": "m.pem"}]}}`: {"c.js", "m.pem"},
		`"command": {"type": "Recover", "recover": {"previous_service_identity_file": "old.pem", "previous_sealed_ledger_secret_location": "../s", "sealed_resume": true}},
		"node_certificate": {"initial_validity_days": 9}`: {"old.pem"},
	} {
		document, values, err := Split([]byte(`{`+own+`, "ledger": {"directory": "/l"}, "output_files": {"pid_file": "p"}, "network": {
			"node_to_node_interface": {"bind_address": "0.0.0.0:1"}, "rpc_interfaces": {"a.b": {"bind_address": "0.0.0.0:2", "published_address": "h:3"}}}}`), "")
		if err != nil {
			t.Fatal(err)
		}
		if first == nil {
			first = document
		}
		if !bytes.Equal(document, first) || bytes.Contains(document, []byte("h:3")) {
			t.Errorf("documents:\n%s\n%s", first, document)
		}
		n, err := Merge(document, values, Options{SecurityPolicy: true})
		if err != nil {
			t.Fatal(err)
		}
		c, err := config.Parse(n.Config)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(n.Files, files) || c.Ledger.Directory != "/data/ledger" || !c.Ledger.FetchMissingFiles || c.Attestation.SecurityPolicyFile != PolicyFile ||
			c.Network.RPCInterfaces["a.b"].PublishedAddress != "h:3" || c.Command.Recover.SealedResume != (c.Command.Recover.PreviousSealedSecretLocation == "/data/previously_sealed") {
			t.Errorf("files %v, configuration %s", n.Files, n.Config)
		}
	}
}

func TestDefaultRequiresHardwareAndFilesMayHaveABOM(t *testing.T) {
	n, err := Merge(append([]byte("\ufeff"), Default()...), []byte("\ufeff{"+joinCommand+"}\r\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if c, err := config.Parse(n.Config); err != nil || !c.Attestation.RequireHardware || len(c.Attestation.TDXCollateralServers) == 0 || c.Command.ServiceCertificateFile != FilesDir+"/service_cert.pem" {
		t.Errorf("%v: %s", err, n.Config)
	}
}

// On Azure, a node's evidence has this digest.
func TestOnlyTheInitSetsTheDocumentsDigest(t *testing.T) {
	values := []byte("{" + joinCommand + "}")
	document := append([]byte("\ufeff"), Default()...)
	n, err := Merge(document, values, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if c, err := config.Parse(n.Config); err != nil || c.Attestation.LaunchDocumentSHA256 != fmt.Sprintf("%x", sha256.Sum256(document)) {
		t.Errorf("%v: %s", err, n.Config)
	}
	forged := `"attestation": {"launch_document_sha256": "` + strings.Repeat("0", 64) + `"`
	if _, err := Merge(bytes.Replace(document, []byte(`"attestation": {`), []byte(forged+","), 1), values, Options{}); err == nil || !strings.Contains(err.Error(), "the image computes") {
		t.Errorf("in the document: %v", err)
	}
	if _, err := Merge(document, []byte("{"+joinCommand+","+forged+"}}"), Options{}); err == nil || !strings.Contains(err.Error(), "not one of a node's values") {
		t.Errorf("in the values: %v", err)
	}
}

func TestHostileValuesAreRefused(t *testing.T) {
	for more, want := range map[string]string{
		`"attestation": {"require_hardware": false}`:               "not one of a node's values",
		`"Node_Data_JSON_File": "a"`:                               "not one of a node's values",
		`"command.type": "Start"`:                                  "not one of a node's values",
		`"network": {"rpc_interfaces": {"main": {"protocol": 1}}}`: "not one of a node's values",
		`"network": null`:                                          "wrong type",
		`"network": {"rpc_interfaces": {"other": {}}}`:             "no interface",
		`"command": {}`:                                            "appears twice",
		`"node_data_json_file": "/proc/self/environ"`:              "in the disk's root",
		`"node_data_json_file": ".."`:                              "in the disk's root",
		`"node_data_json_file": "$HOME"`:                           "in the disk's root",
		`"node_data_json_file": "launch.json"`:                     "in the disk's root",
		`"ip": {"Address": "10.0.0.1/8"}`:                          "unknown key",
		`"ip": {"address": "127.0.0.1/8"}`:                         "must be an IPv4 address",
		`"ip": {"address": "10.0.0.4"}`:                            `address is "10.0.0.4", want a value such as "10.0.0.4/24"`,
		`"ip": {"address": "10.0.0.4/8", "mtu": "1460"}`:           `mtu is "1460", want a value such as 1460`,
		`"ip": "` + strings.Repeat("a", ValuesSizeMax) + `"`:       "more than",
	} {
		if _, err := Merge(Default(), []byte("{"+joinCommand+","+more+"}"), Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.80s: %v, want %q", more, err, want)
		}
	}
}

func TestNestedValuesTakeLittleMemory(t *testing.T) {
	nested := strings.Repeat("[", 9000) + strings.Repeat("]", 9000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Merge(Default(), []byte("{"+joinCommand+`, "node_certificate": {"subject_alt_names": `+nested+"}}"), Options{})
	runtime.ReadMemStats(&after)
	if took := (after.TotalAlloc - before.TotalAlloc) >> 20; err == nil || took > 32 {
		t.Errorf("got %.80v after %d MiB, want a refusal within 32 MiB", err, took)
	}
}

func TestDocumentsNameNoPathsAndNoValues(t *testing.T) {
	for more, want := range map[string]string{
		`"snapshots": {"directory": "/proc"}`: "names a path",
		`"jwt": {"new_file": "/proc"}`:        "names a path",
		`"snapshots": []`:                     "not an object",
		`"command": {}`:                       "differs between nodes",
		`"enclave": {"platform": "Virtual"}`:  "Remove the key",
		`"Ledger": {}`:                        "valid configuration",
	} {
		document := bytes.Replace(Default(), []byte(`"node": {`), []byte(`"node": {`+more+","), 1)
		if _, err := Merge(document, []byte("{"+joinCommand+"}"), Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", more, err, want)
		}
	}
}

func TestEveryPathOfANodeHasAnOwner(t *testing.T) {
	listed := map[string]bool{}
	for path := range owners {
		listed[path[strings.LastIndex(path, ".")+1:]] = true
	}
	for _, output := range []string{"node_certificate_file", "pid_file", "node_to_node_address_file", "rpc_addresses_file", "sealed_ledger_secret_location"} {
		listed[output] = true // below output_files
	}
	found := 0
	for _, name := range []string{"parse.go", "network.go", "command.go"} {
		source, err := os.ReadFile(filepath.Join("../../node/config", name)) //nolint:gosec // a file of the repository
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`\.strs?\("(\w+)", &([\w.]+)`).FindAllStringSubmatch(string(source), -1) {
			if pathKey.MatchString(m[1]) || regexp.MustCompile(`File|Director|Path|Cache`).MatchString(m[2]) {
				if found++; !listed[m[1]] {
					t.Errorf("the key %s of a node names a path: add it to owners", m[1])
				}
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d keys with paths", found)
	}
}
