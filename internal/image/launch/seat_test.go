package launch

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"synod/internal/node/config"
)

const seatKeys = `"host_certificate_file": "host_cert.pem", "host_key_file": "host_privk.pem", "trust_file": "trust.json", "peers": ["10.0.0.5:8000"]`

func TestNodeOfASeatGetsItsConfigurationFromMerge(t *testing.T) {
	machine, err := Merge(Default(), []byte(`{"seat": {`+seatKeys+`, "start": null}, "ip": {"address": "10.0.0.4/24"},
		"network": {"rpc_interfaces": {"main": {"published_address": "a.example:443"}}}}`), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if machine.Config != nil || machine.Files != nil || machine.IP == nil || machine.Time == nil || machine.Seat.OwnAddress != "127.0.0.1:8000" {
		t.Errorf("got %+v with %+v", machine, machine.Seat)
	}
	merge := func(join object) (*Node, error) {
		values, err := machine.Seat.NodeValues(object{"type": "Join", "join": join}, "node_data.json", 90)
		if err != nil {
			t.Fatal(err)
		}
		return Merge(Default(), values, Options{})
	}
	node, err := merge(object{"target_rpc_address": "10.0.0.5:8000"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := config.Parse(node.Config)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(c.NodeCertificate.SubjectAltNames, []string{"iPAddress:127.0.0.1", "dNSName:a.example"}) || c.NodeCertificate.InitialValidityDays != 90 {
		t.Errorf("the certificate is %+v", c.NodeCertificate)
	}
	if !slices.Equal(node.Files, []string{"node_data.json", ServiceCertificateFile}) {
		t.Errorf("the node gets the files %q", node.Files)
	}
	for _, join := range []object{{"host_data_transparent_statement_path": "../../../host_privk.pem"}, {"other": true}} {
		join["target_rpc_address"] = "10.0.0.5:8000"
		_, err = merge(join)
		if err == nil {
			t.Errorf("a seat has given its node %v, which no host can", join)
		}
	}
}

func TestValuesOfASeatAreChecked(t *testing.T) {
	const host = `"host_certificate_file": "c.pem", "host_key_file": "k.pem"`
	for values, want := range map[string]string{
		`{"seat": null}`: "want an object",
		`{"seat": {}}`:   "needs host_certificate_file",

		`{"seat": {` + host + `, "trust_file": "t.json"}}`:                         "needs trust_file and peers",
		`{"seat": {` + host + `, "peers": ["a:1"]}}`:                               "needs trust_file and peers",
		`{"seat": {` + host + `, "start": {}}}`:                                    "needs party_files",
		`{"seat": {` + host + `, "start": {"party_files": "a"}}}`:                  "want a value such as",
		`{"seat": {` + host + `, "start": {"party_files": ["../a"]}}}`:             "a file of its own",
		`{"seat": {` + host + `, "start": {"party_files": ["seat"]}}}`:             "a file of its own",
		`{"seat": {` + host + `, "start": {"party_files": ["k.pem"]}}}`:            "another key names it too",
		`{"seat": {` + seatKeys + `, "Peers": []}}`:                                "unknown key",
		`{"seat": {` + seatKeys + `}, "command": {}}`:                              "a seat sets command",
		`{"seat": {` + seatKeys + `}, "node_data_json_file": "a"}`:                 "a seat sets node_data_json_file",
		`{"seat": {` + seatKeys + `}, "service_data_json_file": "host_privk.pem"}`: "another key names it too",
		`{"seat": {` + seatKeys + `}, "attestation": {"require_hardware": false}}`: "not one of a node's values",
	} {
		_, err := Merge(Default(), []byte(values), Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", values, err, want)
		}
	}
}

func TestSeatNeedsAFittingDocument(t *testing.T) {
	for _, c := range []struct{ old, changed, want string }{
		{"0.0.0.0:8000", "10.0.0.4:8000", "listens on 0.0.0.0"},
		{"0.0.0.0:8000", "0.0.0.0:0", "at a fixed port"},
		{`"fetch_missing_files": true`, "", "ledger.fetch_missing_files"},
	} {
		_, err := Merge(bytes.Replace(Default(), []byte(c.old), []byte(c.changed), 1), []byte(`{"seat": {`+seatKeys+`}}`), Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %q: got %v, want %q", c.changed, err, c.want)
		}
	}
}
