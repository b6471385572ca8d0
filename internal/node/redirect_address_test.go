package node_test

import (
	"strings"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
)

// An address may have a path, such as that of a proxy. On hardware, the host could choose an endpoint with it.
func TestOnlyVirtualNodesRedirectToAPath(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for _, onHardware := range []bool{false, true} {
		s := newService(t)
		if onHardware {
			s.on(guest(t, build('a'), securityPolicy, presentTCB))
		}
		redirections := object{"to_primary": object{"kind": "StaticAddress", "target": object{"address": "proxy.example.com/writes"}}}
		cfg := s.directories()
		cfg["command"] = s.startCommand()
		cfg["network"] = object{
			"node_to_node_interface": object{"bind_address": "127.0.0.1:0"},
			"rpc_interfaces":         object{"main": object{"bind_address": "127.0.0.1:0", "redirections": redirections}},
		}
		r, err := s.begin(logapp.New(), s.dir, cfg)
		if err == nil {
			_ = r.stop()
		}
		if onHardware != (err != nil) || err != nil && !strings.Contains(err.Error(), "to_primary.target.address") {
			t.Errorf("on hardware %v: got %v, want a refusal of the address on hardware only", onHardware, err)
		}
	}
}
