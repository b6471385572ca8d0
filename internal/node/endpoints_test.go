package node_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"synod/internal/store/tables"
)

// TestNodeEndpointsRespondOnPrimaryAndFollower asks every endpoint under /node of a primary and of a
// follower (CCF: src/node/rpc/node_frontend.h).
func TestNodeEndpointsRespondOnPrimaryAndFollower(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 3)
	primary, follower := s.primary(), s.followers()[0]
	primaryID, followerID := string(s.nodeID(primary)), string(s.nodeID(follower))
	tx := s.put(primary, 1, "one")
	s.shows(follower, 1, "one")
	node := []string{"last_written", "node_data", "node_id", "primary", "rpc_interfaces", "status"}
	quote := []string{"endorsements", "format", "measurement", "node_id", "raw"}
	failure := []string{"error"}
	for _, x := range []struct {
		request string // method and path below /node
		status  int
		keys    []string // of the response, nil for one without a body
		read    bool     // tables, so that the response says which transaction it shows
	}{
		{"GET /state", 200, []string{"last_signed_seqno", "ledger_first_seqno", "node_id", "startup_seqno", "state", "stop_notice"}, true},
		{"GET /quotes/self", 200, quote, true},
		{"GET /attestations/self", 200, quote, true},
		{"GET /attestations/refused", 200, []string{"attestations"}, false},
		{"GET /quotes", 200, []string{"quotes"}, true},
		{"GET /attestations", 200, []string{"attestations"}, true},
		{"GET /network", 200, []string{"current_service_create_txid", "current_view", "primary_id", "recovery_count", "service_certificate", "service_data", "service_status"}, true},
		{"GET /service/previous_identity", 404, failure, false},
		{"GET /service/root", 404, failure, false},
		{"GET /service/configuration", 200, []string{"consensus", "maximum_node_certificate_validity_days", "maximum_service_certificate_validity_days", "recent_cose_proposals_window_size", "recovery_threshold"}, true},
		{"GET /network/nodes", 200, []string{"nodes"}, true},
		{"GET /network/nodes?status=Trusted&host=127.0.0.1", 200, []string{"nodes"}, true},
		{"GET /network/nodes?status=Lost", 400, failure, false},
		{"GET /network/nodes/" + followerID, 200, node, true},
		{"GET /network/nodes/00", 404, failure, false},
		{"GET /network/nodes/self", 200, node, true},
		{"GET /network/nodes/primary", 200, node, true},
		{"DELETE /network/nodes/00", 404, failure, false},
		{"DELETE /network/nodes/" + followerID, 400, failure, false},
		{"GET /network/removable_nodes", 200, []string{"nodes"}, true},
		{"GET /self_signed_certificate", 200, []string{"self_signed_certificate"}, false},
		{"GET /config", 200, nil, false},
		{"GET /consensus", 200, []string{"details"}, false},
		{"GET /memory", 200, []string{"current_allocated_heap_size", "max_total_heap_size", "peak_allocated_heap_size"}, false},
		{"GET /metrics", 200, []string{"sessions", "synod"}, false},
		{"GET /js_metrics", 200, []string{"bytecode_size", "bytecode_used", "max_cached_interpreters", "max_execution_time", "max_heap_size", "max_stack_size"}, true},
		{"GET /version", 200, []string{"application", "ccf_version", "hides_members", "quickjs_version", "sealing_key", "unsafe"}, false},
		{"GET /jwt_keys/refresh/metrics", 200, []string{"attempts", "failing", "failures", "successes"}, false},
		{"GET /index/strategies", 200, nil, false},
		{"GET /ready/app", 204, nil, false},
		{"GET /ready/gov", 204, nil, false},
		{"GET /commit", 200, []string{"transaction_id"}, false},
		{"GET /commit?view_history=true", 200, []string{"transaction_id", "view_history"}, false},
		{"GET /tx?transaction_id=" + tx.String(), 200, []string{"status", "transaction_id"}, false},
		{"GET /receipt?transaction_id=" + tx.String(), 200, []string{"cert", "leaf_components", "node_id", "proof", "signature"}, false},
		{"GET /api", 200, []string{"components", "info", "openapi", "paths", "servers"}, false},
		{"POST /jwt_keys/refresh", 401, failure, false},
		{"POST /network/nodes/set_retired_committed", 401, failure, false},
		{"POST /create", 403, failure, false},
		{"GET /create", 405, failure, false},
		{"POST /join", 401, failure, false},
		{"GET /nothing", 404, failure, false},
	} {
		for _, r := range []*running{primary, follower} {
			method, path, _ := strings.Cut(x.request, " ")
			var a response
			s.poll("a receipt", func() error { // the first responses may be 202
				a = s.request(r, method, "/node"+path, "")
				if a.status == 202 {
					return errRetry
				}
				return nil
			})
			var body object
			if x.keys != nil {
				if err := json.Unmarshal([]byte(a.body), &body); err != nil {
					t.Errorf("%s: %v in %s", x.request, err, a.body)
				}
			}
			if a.status != x.status || x.keys != nil && !slices.Equal(keys(body), x.keys) {
				t.Errorf("%s on primary %v: got %d %s, want %d with keys %q", x.request, r == primary, a.status, a.body, x.status, x.keys)
			}
			if id := a.header.Get("x-ms-ccf-transaction-id"); (id != "") != x.read {
				t.Errorf("%s on primary %v: got transaction %q, want one: %v", x.request, r == primary, id, x.read)
			}
		}
	}
	// What differs between the two.
	for _, x := range []struct {
		on       *running
		request  string
		status   int
		location string
		says     string
	}{
		{primary, "GET /primary", 200, "", ""},
		{follower, "GET /primary", 404, "", "Node is not primary"},
		{primary, "HEAD /primary", 200, "", ""},
		{follower, "HEAD /primary", 308, "https://" + primary.Address("main") + "/node/primary", ""},
		{primary, "GET /backup", 404, "", "Node is not backup"},
		{follower, "GET /backup", 200, "", ""},
		{primary, "GET /network/nodes/self", 200, "", `"primary":true`},
		{follower, "GET /network/nodes/self", 200, "", `"primary":false`},
		{follower, "GET /network/nodes/primary", 200, "", primaryID},
		{primary, "GET /state", 200, "", primaryID},
		{follower, "GET /state", 200, "", followerID},
		{follower, "GET /quotes/self", 200, "", followerID},
		{follower, "GET /network", 200, "", `"primary_id":"` + primaryID + `"`},
		{primary, "GET /consensus", 200, "", `"leadership_state":"Leader"`},
		{follower, "GET /consensus", 200, "", `"leadership_state":"Follower"`},
		{follower, "GET /consensus", 200, "", `"acks":{}`},
		{primary, "GET /consensus", 200, "", `"` + followerID + `":{"last_received_ms"`},
		{primary, "GET /metrics", 200, "", `"` + followerID + `":{"accepted":true,`},
		{follower, "GET /metrics", 200, "", `"node_not_after":"`},
	} {
		method, path, _ := strings.Cut(x.request, " ")
		a := s.request(x.on, method, "/node"+path, "")
		if a.status != x.status || a.header.Get("location") != x.location || !strings.Contains(a.body, x.says) {
			t.Errorf("%s on primary %v: got %d to %q, %s; want %d to %q, with %q",
				x.request, x.on == primary, a.status, a.header.Get("location"), a.body, x.status, x.location, x.says)
		}
	}
	// Filters of the list.
	pending := s.join(nil)
	id := s.nodeID(pending)
	s.status(id, tables.NodePending)
	count := func(query string, want int) {
		t.Helper()
		if got := s.rows("/node/network/nodes" + query); len(got) != want {
			t.Errorf("%s: %d nodes, want %d", query, len(got), want)
		}
	}
	count("", 4)
	count("?status=Trusted", 3)
	count("?status=Pending", 1)
	count("?status=Retired", 0)
	_, port, _ := strings.Cut(follower.Address("main"), ":")
	count("?port="+port, 1)
	count("?host=127.0.0.1&port="+port, 1)
	count("?host=192.0.2.1", 0)
	count("?host=127.0.0.1", 4)
	// A node that is not part of the service responds as far as it can.
	for request, want := range map[string]string{
		"/node/state": `"state":"Pending"`, "/node/network/nodes/self": `"status":"Pending"`, "/node/ready/app": "", "/node/ready/gov": "",
		"/node/consensus": `"leadership_state":"None"`, "/node/quotes/self": "Could not find node quote.", "/node/network": "Service state not available.",
		"/node/config": "{}", "/node/version": "ccf_version", "/node/metrics": "sessions", "/node/commit": "transaction_id",
		"/node/metrics/prometheus": "\nsynod_node_has_primary 0\n",
	} {
		a := s.requestOn(pending, "self", "GET", request, "")
		if !strings.Contains(a.body, want) || strings.HasPrefix(request, "/node/ready") && a.status != 503 {
			t.Errorf("%s on a Pending node: got %d %s, want %q in it, and 503 under /node/ready", request, a.status, a.body, want)
		}
	}
	s.pass(removeAction(id))
}
