package launch

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/node/config"
)

// FuzzValues lets the host choose a node's values. They are not measured, so they may change no setting of
// the launch document, and name no file outside the disk's root.
func FuzzValues(f *testing.F) {
	measured := func(n *Node) []any {
		c := testkit.Must(config.Parse(n.Config))
		c.Network.NodeToNode.PublishedAddress = ""
		for name, i := range c.Network.RPCInterfaces {
			i.PublishedAddress, i.Raw = "", nil
			c.Network.RPCInterfaces[name] = i
		}
		return []any{c.Network, c.Attestation, c.Ledger, c.Snapshots, c.Consensus, c.Logging, c.OutputFiles, n.LogLevel, n.Time}
	}
	want := measured(testkit.Must(Merge(Default(), []byte("{"+joinCommand+"}"), Options{})))
	f.Add([]byte(`{` + joinCommand + `, "ip": {"address": "10.0.0.5/24"}, "node_data_json_file": "data.json"}`))
	f.Add([]byte(`{` + joinCommand + `, "network": {"rpc_interfaces": {"main": {"published_address": "a.example:443"}}}}`))
	f.Add([]byte(`{` + joinCommand + `, "attestation": {"require_hardware": false}, "Ledger": {"directory": "x"}}`))
	f.Add([]byte(`{"command": {"type": "Start", "start": {"constitution_files": ["c.js"], "members": [{"certificate_file": "m.pem"}]}}}`))
	f.Add([]byte(`{"command": {"type": "Recover", "recover": {"previous_service_identity_file": "old.pem", "previous_sealed_ledger_secret_location": "previously_sealed"}}}`))
	f.Add([]byte(`{"seat": {` + seatKeys + `}, "network": {"rpc_interfaces": {"main": {"published_address": "a.example:443"}}}}`))
	f.Fuzz(func(t *testing.T, values []byte) {
		n, err := Merge(Default(), values, Options{})
		if err != nil {
			return
		}
		files := n.Files
		if n.Seat != nil {
			files = append(files, n.Seat.HostCertificateFile, n.Seat.HostKeyFile, n.Seat.TrustFile)
			own := testkit.Must(n.Seat.NodeValues(object{"type": "Join", "join": object{"target_rpc_address": "10.0.0.5:8000"}}, "node_data.json", 90))
			n, err = Merge(Default(), own, Options{})
			testkit.NoError(t, err)
		}
		for _, name := range files {
			if strings.ContainsAny(name, "/$") || strings.HasPrefix(name, ".") {
				t.Errorf("the values name the file %q", name)
			}
		}
		if !reflect.DeepEqual(measured(n), want) {
			t.Errorf("the values have changed a setting: %s", n.Config)
		}
	})
}

// FuzzDocument wants that a machine which starts has the document's digest, and keeps its files on its disk.
func FuzzDocument(f *testing.F) {
	f.Add(Default())
	f.Add(bytes.Replace(Default(), []byte(`"node": {`), []byte(`"node": {"snapshots": {"tx_count": 5}, `), 1))
	f.Fuzz(func(t *testing.T, document []byte) {
		n, err := Merge(document, []byte("{"+joinCommand+"}"), Options{})
		if (err == nil) != (CheckDocument(document) == nil) {
			t.Fatalf("CheckDocument disagrees with the machine, which has the error %v", err)
		}
		if err != nil {
			return
		}
		c := testkit.Must(config.Parse(n.Config))
		if c.Attestation.LaunchDocumentSHA256 != fmt.Sprintf("%x", sha256.Sum256(document)) ||
			c.Ledger.Directory != DataDir+"/"+LedgerDir || c.Snapshots.Directory != DataDir+"/"+SnapshotsDir {
			t.Errorf("the configuration is %s", n.Config)
		}
	})
}
