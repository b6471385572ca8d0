package node_test

import (
	"crypto/tls"
	"net"
	"slices"
	"strings"
	"testing"
)

// TestNodePublishesTheHostGivenAtStart starts a node whose address is known only at its start.
func TestNodePublishesTheHostGivenAtStart(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.published = "node-0.bank.example"
	s.interfaces = object{
		"main":   object{"bind_address": "127.0.0.1:0", "published_address": "0.0.0.0:0"},
		"inside": object{"bind_address": "127.0.0.1:0"},
	}
	s.launch(s.startCommand(), object{"node_certificate": object{"subject_alt_names": []string{"iPAddress:127.0.0.1", "dNSName:bank.example"}}})
	s.governed()
	var list struct {
		Nodes []struct {
			Interfaces map[string]struct {
				Published string `json:"published_address"`
			} `json:"rpc_interfaces"`
		}
	}
	if _, err := s.dial(nil).Get(t.Context(), "/node/network/nodes", &list); err != nil {
		t.Fatal(err)
	}
	_, port, err := net.SplitHostPort(s.Address("main"))
	if err != nil {
		t.Fatal(err)
	}
	if got := list.Nodes[0].Interfaces["main"].Published; got != "node-0.bank.example:"+port {
		t.Errorf("clients are told %q", got)
	}
	if got := list.Nodes[0].Interfaces["inside"].Published; !strings.HasPrefix(got, "127.0.0.1:") {
		t.Errorf("an interface that only this machine can reach is published as %q", got)
	}
	conn, err := tls.Dial("tcp", s.Address("main"), s.tls())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // only read from
	if got := conn.ConnectionState().PeerCertificates[0].DNSNames; !slices.Equal(got, []string{"bank.example", "node-0.bank.example"}) {
		t.Errorf("the certificate is for %q", got)
	}
}
