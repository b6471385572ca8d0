package node_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"synod/internal/base/oldest"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/join"
	"synod/internal/store/tables"
)

func TestServiceRefusesAnOldNodeAndRecordsNothing(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	primary := s.nodes[0]
	old := newApplicant(t)
	old.body["synod"] = object{"oldest": 1, "newest": 2} // as release 0.5.0
	got := s.apply(primary, old)
	if got.status != 400 || !strings.Contains(got.body, "start the node with the service's release") {
		t.Errorf("got %d %s, want 400 and what to do", got.status, got.body)
	}
	if rows := primary.RowCount(tables.Nodes); rows != 1 {
		t.Errorf("the service has %d nodes, want 1", rows)
	}
	if !strings.Contains(primary.said.String(), "Refused a joining node that is older than Synod 0.6.0") {
		t.Error("the primary's log lacks the refusal")
	}
}

// nodeOfRelease reports a version, lists trusted nodes at these addresses, and refuses a request to join.
func nodeOfRelease(version string, trusted ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var nodes []object
		for _, address := range trusted {
			nodes = append(nodes, object{"rpc_interfaces": object{"main": object{"published_address": address}}})
		}
		switch r.URL.Path {
		case "/node/version":
			_ = json.NewEncoder(w).Encode(object{"ccf_version": version})
		case "/node/network/nodes":
			_ = json.NewEncoder(w).Encode(object{"nodes": nodes})
		default:
			http.Error(w, "the node has asked to join", http.StatusBadRequest)
		}
	}
}

// joinUntilEnd starts a node that joins through a target, and returns the error with which the node ends.
func (s *service) joinUntilEnd(target *impostor) error {
	r, err := s.begin(nil, s.path("joiner"), s.configuration("joiner", object{
		"type": "Join", "service_certificate_file": s.path("fake.pem"),
		"join": object{"target_rpc_address": target.Listener.Addr().String(), "fetch_recent_snapshot": false, "retry_timeout": "10ms"},
	}))
	if err != nil {
		return err
	}
	<-r.ended
	return r.err
}

func TestNodeDoesNotJoinAServiceWithAnOldNode(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	for name, c := range map[string]struct{ target, other string }{
		"the target is old":   {"synod-0.5.0", "synod-0.6.0"},
		"another node is old": {"synod-0.6.0", "synod-0.5.0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t)
			other := httptest.NewUnstartedServer(nodeOfRelease(c.other))
			target := s.respondsTo(t, "fake.pem", nodeOfRelease(c.target, other.Listener.Addr().String()))
			other.TLS = target.TLS
			other.StartTLS()
			defer other.Close()
			err := s.joinUntilEnd(target)
			if !errors.Is(err, join.ErrRefused) || !strings.Contains(err.Error(), `runs "synod-0.5.0"`) || !strings.Contains(err.Error(), oldest.Advice) {
				t.Errorf("got %v, want a refusal that says what to do", err)
			}
			if target.asked["/node/join"] != 0 {
				t.Error("the node has asked to join")
			}
			files := testkit.Must(os.ReadDir(s.path("joiner")))
			if len(files) != 1 {
				t.Errorf("the node's directory has %v, want only its configuration", files)
			}
		})
	}
}

func TestNodeFindsAnOldNodeAfterTheTargetWasAway(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	var asked atomic.Bool
	target := s.respondsTo(t, "fake.pem", func(w http.ResponseWriter, r *http.Request) {
		if asked.Load() {
			nodeOfRelease("synod-0.5.0")(w, r)
			return
		}
		asked.Store(r.URL.Path == "/node/join")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	err := s.joinUntilEnd(target)
	if !errors.As(err, new(*oldest.Error)) {
		t.Errorf("got %v, want a refusal of the old node", err)
	}
}

// The new node may be the replacement of the node that is down.
func TestNodeThatIsDownKeepsNoNodeFromJoining(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	target := s.respondsTo(t, "fake.pem", nodeOfRelease("synod-0.6.0", ports.Address(t)))
	err := s.joinUntilEnd(target)
	if err == nil || !strings.Contains(err.Error(), "the node has asked to join") {
		t.Errorf("got %v, want the target's response to a request to join", err)
	}
}
