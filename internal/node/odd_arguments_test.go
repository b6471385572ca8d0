package node_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
)

// oddArguments are actions of the shipped constitution with a text "X" wherever members
// may put any, also as the name of a member.
var oddArguments = map[string]string{
	"set_js_app": `{"bundle": {"modules": [{"name": "X", "module": "export const f = () => ({})"}], "metadata": {"endpoints": {"X": {"X": {
		"js_module": "X", "js_function": "X", "mode": "readonly", "forwarding_required": "never", "authn_policies": ["no_auth"], "openapi": {"X": "X"}}},
		"/null": {"get": {"js_module": "X", "js_function": "f", "mode": "readonly", "forwarding_required": "never", "authn_policies": [], "openapi": null}}}}}}`,
	"set_ca_cert_bundle":      `{"name": "X", "cert_bundle": CERT}`,
	"set_jwt_issuer":          `{"issuer": "X", "jwks": {"keys": [{"kty": "RSA", "kid": "X", "n": "MODULUS", "e": "AQAB", "issuer": "X"}]}}`,
	"add_virtual_measurement": `{"measurement": "X"}`,
	"add_virtual_host_data":   `{"host_data": "X"}`,
	"add_snp_measurement":     `{"measurement": "X"}`,
	"add_snp_uvm_endorsement": `{"did": "X", "feed": "X", "svn": "X"}`,
	"set_user":                `{"cert": CERT, "user_data": {"X": "X"}}`,
	"set_member_data":         `{"member_id": "MEMBER", "member_data": {"X": "X"}}`,
	"set_node_data":           `{"node_id": "NODE", "node_data": {"X": "X"}}`,
}

// TestOddActionArgumentsBreakNoNodeRecoveryOrAudit has members write odd texts by every shipped action that takes any. What
// is accepted ends no page that people read, no other node, no recovery and no audit.
func TestOddActionArgumentsBreakNoNodeRecoveryOrAudit(t *testing.T) {
	t.Parallel()
	tier.Check(t)
	s := newService(t)
	first := s.run(nil, s.path("node0"), s.configuration("node0", s.startCommand()))
	s.Node = first.Node
	dir, cfg := s.joining(nil)
	follower := s.run(nil, dir, cfg)
	s.voting(2)
	s.open()
	s.ready(follower)
	cert, err := json.Marshal(s.user.CertPEM)
	if err != nil {
		t.Fatal(err)
	}
	modulus := base64.RawURLEncoding.EncodeToString(bytes.Repeat([]byte{0xff}, 256))
	accepted := 0
	for _, odd := range []string{
		`""`, `"\u0000"`, `"\ud800"`, `"a\nb\u001b[2J"`, `"\u202e\ufeff"`, `"\"\\"`, `"/{"`, `"/}{x}"`, `"/../x"`, `"__proto__"`, `"GET /x"`, `"%ff?#"`,
		`"` + strings.Repeat("n", 70_000) + `"`,
	} {
		var all []client.Action
		for name, args := range oddArguments {
			text := strings.NewReplacer(`"X"`, odd, "CERT", string(cert), "MEMBER", string(s.member(0).ID()), "NODE", string(s.nodeID(first)), "MODULUS", modulus).Replace(args)
			all = append(all, client.Action{Name: name, Args: json.RawMessage(text)})
		}
		for _, action := range all {
			p, err := s.propose(action)
			refused, _ := errors.AsType[*synod.Error](err)
			switch {
			case err == nil && p.State == client.ProposalAccepted:
				accepted++
			case refused == nil:
				t.Errorf("%s with %.20s: %+v, %v", action.Name, odd, p, err)
			default:
				t.Logf("%s with %.20s: %.200s", action.Name, odd, err)
			}
		}
		s.readable(first, odd)
	}
	if accepted < 50 {
		t.Errorf("%d proposals are accepted", accepted)
	}
	s.pass(client.Action{Name: "trigger_snapshot"})
	at := first.Replica().Committed()
	s.poll("the follower to follow", func() error {
		if now := follower.Replica().Committed(); now.SeqNo < at.SeqNo {
			return fmt.Errorf("it is at %s", now)
		}
		return nil
	})
	s.readable(follower, "the last")
	next := s.recoverFrom(first)
	next.readable(next.nodes[0], "the last, recovered")
	if err := next.stop(); err != nil {
		t.Fatal(err)
	}
	next.wantLedger()
}

// readable wants the pages of governance, of nodes and of the application to be there.
func (s *service) readable(r *running, what string) {
	s.t.Helper()
	for _, path := range []string{
		"/gov/service/javascript-app", "/gov/service/javascript-app?case=original", "/gov/service/javascript-modules", "/gov/service/join-policy",
		"/gov/service/jwk", "/gov/service/members", "/gov/service/users", "/gov/service/nodes", "/gov/service/info", "/gov/members/proposals",
		"/node/network/nodes", "/node/quotes", "/node/js_metrics", "/app/api", "/node/api",
	} {
		if strings.HasPrefix(path, "/gov") {
			path += map[bool]string{false: "?", true: "&"}[strings.Contains(path, "?")] + "api-version=2024-07-01"
		}
		if a := s.request(r, "GET", path, ""); a.status != 200 || !json.Valid([]byte(a.body)) {
			s.t.Errorf("after %.20s: %s: %d %.300s", what, path, a.status, a.body)
		}
	}
	if a := s.request(r, "GET", "/app/x", ""); a.status != 404 {
		s.t.Errorf("after %.20s: /app/x: %d %.300s", what, a.status, a.body)
	}
}
