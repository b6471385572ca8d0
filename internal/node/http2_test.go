package node_test

import (
	"strconv"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// TestServiceWorksWithOnlyHTTP2Interfaces has a service whose interfaces speak nothing but HTTP/2: nodes
// join it, also with a snapshot that they fetch there, and clients get what only the
// primary does from every node.
func TestServiceWorksWithOnlyHTTP2Interfaces(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2, func(cfg object) {
		for _, itf := range []string{"main", "self"} {
			set(cfg, "HTTP2", "network", "rpc_interfaces", itf, "app_protocol")
		}
	})
	name := s.snapshotAfter(s.nodes[0], func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	third := s.join(nil)
	s.trust(third)
	if !strings.Contains(third.said.String(), name) {
		t.Errorf("the node did not begin with %s", name)
	}
	for i, r := range s.nodes {
		c := s.at(r.Node, s.user)
		if _, err := c.Post(t.Context(), "/app/log/private", object{"id": i, "msg": "hello"}, nil); err != nil {
			t.Errorf("node %d: %v", i, err)
		}
		var read object
		if _, err := c.Get(t.Context(), "/app/log/private?id="+strconv.Itoa(i), &read); err != nil || read["msg"] != "hello" {
			t.Errorf("node %d: what was written is read as %v, %v", i, read, err)
		}
	}
	// As CCF: who does not ask the primary itself is told to.
	if a := s.request(third, "POST", "/app/log/private", `{"id":1,"msg":"x"}`, "content-type", "application/json"); a.status != 501 {
		t.Errorf("a follower responds with %d %s", a.status, a.body)
	}
}
