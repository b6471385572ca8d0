package node_test

import (
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"testing"

	"synod"
	"synod/examples/logging/logapp"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node"
	"synod/internal/store/tables"
)

// TestJoinWhileOpening asks a service that is not open yet to take nodes: outsiders wait
// for members' votes, and learn nothing until then.
func TestJoinWhileOpening(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := setup{app: logapp.New(), interfaces: object{
		"public": object{"bind_address": "127.0.0.1:0", "published_address": "0.0.0.0:0"},
		"self":   object{"bind_address": "127.0.0.1:0", "endorsement": object{"authority": "Node"}},
	}}.start(t)
	s.governed()
	first := s.nodes[0]
	apply := func(itf string, a *applicant) (told struct {
		Status  tables.NodeStatus `json:"node_status"`
		Network *struct {
			Identity struct {
				Key string `json:"priv_key"`
			}
			Secrets json.RawMessage `json:"ledger_secrets"`
		} `json:"network_info"`
	},
	) {
		t.Helper()
		got := s.applyOn(first, itf, a)
		if err := json.Unmarshal([]byte(got.body), &told); err != nil || got.status != 200 {
			t.Fatalf("got %d %s, %v, want 200", got.status, got.body, err)
		}
		return told
	}
	listens := func(a *applicant, at string) *applicant {
		set(a.body, at, "node_info_network", "node_to_node_interface", "published_address")
		return a
	}
	kept := func(a *applicant) synod.NodeID { return identity.NodeIDOf(&a.key.PublicKey) }

	outsider := listens(newApplicant(t), "127.0.0.1:2")
	apply("public", outsider)
	s.status(kept(outsider), tables.NodePending)
	if told := apply("public", outsider); told.Status != tables.NodePending || told.Network != nil {
		t.Errorf("an outsider is %s and told %v", told.Status, told.Network != nil)
	}

	// Behind a proxy, the connection is a local one of this user, but the node is not.
	relayed := listens(newApplicant(t), "127.0.0.1:4")
	if err := relayed.user.Close(); err != nil {
		t.Fatal(err)
	}
	apply("main", relayed)
	s.status(kept(relayed), tables.NodePending)
	s.logs(first, "has not proven that it runs as this node's user")

	// On the machine itself it is as with CCF.
	neighbour := listens(newApplicant(t), "127.0.0.1:3")
	apply("main", neighbour)
	s.status(kept(neighbour), tables.NodeTrusted)
	s.poll("the neighbour to be told the service's key", func() error {
		if told := apply("main", neighbour); told.Network == nil || told.Network.Identity.Key == "" || len(told.Network.Secrets) < 4 {
			return errors.New("not yet")
		}
		return nil
	})

	// Members can name a node before the service opens.
	for i := range s.members {
		if _, err := s.member(i).ActivateUnchecked(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	s.pass(removeAction(kept(neighbour)), removeAction(kept(outsider)), removeAction(kept(relayed)))
	r := s.join(func(cfg object) { set(cfg, first.Address("public"), "command", "join", "target_rpc_address") })
	s.status(s.nodeID(r), tables.NodePending)
	s.pass(trustAction(s.nodeID(r)))
	s.voting(2)
}

// TestOnlyLoopbackRequestsCountAsLocal says of interfaces whether others can reach them.
func TestOnlyLoopbackRequestsCountAsLocal(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		bound, published, remote string
		want                     bool
	}{
		{"127.0.0.1:8000", "", "127.0.0.1", true},
		{"127.0.0.2:8000", "127.0.0.2:8000", "127.0.0.3", true}, // CCF's suites
		{"127.0.0.1:8000", "localhost:8000", "127.0.0.1", true},
		{"127.0.0.1:8000", "LocalHost.:8000", "127.0.0.1", true},
		{"[::1]:8000", "[::1]:8000", "::1", true},
		{"127.0.0.1:8000", "", "::ffff:127.0.0.1", true},
		{"0.0.0.0:8000", "", "127.0.0.1", false},
		{"0.0.0.0:8000", "127.0.0.1:8000", "127.0.0.1", false},
		{"[::]:8000", "", "127.0.0.1", false},
		{"10.0.0.1:8000", "", "10.0.0.1", false},
		{"127.0.0.1:8000", "node0.example:443", "127.0.0.1", false}, // a proxy stands before it
		{"127.0.0.1:8000", "10.0.0.1:8000", "127.0.0.1", false},
		{"127.0.0.1:8000", "localhost.example:8000", "127.0.0.1", false},
		{"127.0.0.1:8000", "", "10.0.0.2", false}, // route_localnet
	} {
		bound := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(x.bound))
		if got := node.OnlyHere(bound, x.published, netip.MustParseAddr(x.remote)); got != x.want {
			t.Errorf("bound to %s, published as %q, asked by %s: %v", x.bound, x.published, x.remote, got)
		}
	}
}
