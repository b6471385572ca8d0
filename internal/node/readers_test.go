package node_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
	"synod/internal/verify/governance"
	"synod/internal/verify/ledgercheck"
)

func asReader(cfg object) { set(cfg, true, "command", "join", "reader") }

// decoded waits for a successful response of a node, and returns its JSON.
func (s *service) decoded(r *running, path string) (out object) {
	s.t.Helper()
	s.poll(path, func() error {
		a, err := s.tryRequest(r, "self", "GET", path, "")
		if err == nil && a.status != 200 {
			return fmt.Errorf("%d %s", a.status, a.body)
		}
		return errors.Join(err, json.Unmarshal([]byte(a.body), &out))
	})
	return out
}

// responses waits until a node responds to a GET with a status, and returns the body.
func (s *service) responses(r *running, status int, path string, header ...string) (body string) {
	s.t.Helper()
	s.poll(fmt.Sprintf("%d for %s", status, path), func() error {
		a, err := s.tryRequest(r, "main", "GET", path, "", header...)
		if body = a.body; err == nil && a.status != status {
			return fmt.Errorf("%d %s", a.status, a.body)
		}
		return err
	})
	return body
}

// TestReadReplicaJoinsServesAndRetires follows a read replica from its request to join until its record is deleted.
func TestReadReplicaJoinsServesAndRetires(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 1)
	voter := s.nodes[0]
	early := s.put(voter, 1, "before the reader")
	reader := s.join(asReader)
	id := s.nodeID(reader)
	s.status(id, tables.NodePending)
	for _, path := range []string{"/node/network/nodes/%s", "/gov/service/nodes/%s?api-version=2024-07-01"} {
		if row := s.decoded(voter, fmt.Sprintf(path, string(id))); row["reader"] != true {
			t.Errorf("members cannot see that the waiting node is a reader: %v", row)
		}
		if row := s.decoded(voter, fmt.Sprintf(path, string(s.nodeID(voter)))); row["reader"] == true {
			t.Errorf("the voter is shown as a reader: %v", row)
		}
	}
	s.trust(reader)

	s.put(reader, 2, "forwarded")
	for i := range 20 {
		want := fmt.Sprint("value ", i)
		s.put(voter, 3, want)
		if got := s.responses(reader, 200, "/app/log/private?id=3", "x-synod-consistency", "linearizable"); !strings.Contains(got, `"`+want+`"`) {
			t.Fatalf("a linearizable read after %q is %s", want, got)
		}
	}
	s.shows(reader, 2, "forwarded")
	s.responses(reader, 200, "/node/receipt?transaction_id="+early.String())
	if got := s.responses(reader, 200, "/app/log/private/historical?id=1", "x-ms-ccf-transaction-id", early.String()); !strings.Contains(got, "before the reader") {
		t.Errorf("the history is %s", got)
	}
	s.voting(1)
	for _, r := range s.nodes {
		if readers := s.decoded(r, "/node/consensus")["details"].(object)["readers"].(object); len(readers) != 1 || readers[string(id)] == nil {
			t.Errorf("the readers are %v", readers)
		}
	}

	if p, err := s.propose(removeAction(s.nodeID(voter))); err == nil || !strings.Contains(err.Error(), "no trusted node that votes would remain") {
		t.Errorf("removing the last voter: %+v, %v", p, err)
	}

	s.pass(removeAction(id))
	s.removable(id)
	s.responses(reader, 503, "/node/ready/app")
	c := s.dial(nil)
	defer c.Close()
	if _, err := c.Do(t.Context(), client.Request{Method: "DELETE", Path: "/node/network/nodes/" + string(id), Wait: client.WaitCommitted}); err != nil {
		t.Fatal(err)
	}
	if _, audit, err := governance.Directory(t.Context(), ledgercheck.Inspect, filepath.Join(voter.dir, "ledger")); err != nil || len(audit.Findings) > 0 {
		t.Errorf("the audit: %+v, %v", audit, err)
	}
}

// TestReadReplicaCutOff keeps the primary's messages from a read replica, and lets the service go on.
func TestReadReplicaCutOff(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	voter, address := s.nodes[0], s.path("reader.address")
	g := newGate(t, func() (string, error) {
		var addresses map[string]string
		b, err := os.ReadFile(address)
		err = errors.Join(err, json.Unmarshal(b, &addresses))
		return addresses["node_to_node_interface"], err
	})
	reader := s.join(func(cfg object) {
		asReader(cfg)
		set(cfg, g.Addr().String(), "network", "node_to_node_interface", "published_address")
		set(cfg, address, "output_files", "node_to_node_address_file")
	})
	s.trust(reader)
	s.put(voter, 1, "old")
	s.shows(reader, 1, "old")

	g.set(true)
	s.responses(reader, 503, "/node/ready/app")
	s.put(voter, 1, "new")
	if a := s.request(reader, "GET", "/app/log/private?id=1", "", "x-synod-consistency", "local"); !strings.Contains(a.body, `"old"`) {
		t.Errorf("a local read: %d %s", a.status, a.body)
	}
	if a := s.request(reader, "GET", "/app/log/private?id=1", ""); a.status != 503 {
		t.Errorf("a read without a header: %d %s", a.status, a.body)
	}
	if m := s.decoded(reader, "/node/metrics")["synod"].(object); m["reader"] != true || m["cut_off"] != true {
		t.Errorf("the metrics are %v", m)
	}

	g.set(false)
	s.ready(reader)
	s.shows(reader, 1, "new")
}

// TestReadReplicaOutlivesVoters replaces the only voter by one that learns of the read replica from a snapshot.
func TestReadReplicaOutlivesVoters(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	first := s.nodes[0]
	reader := s.join(asReader)
	s.trust(reader)
	s.pass(client.Action{Name: "trigger_snapshot"})
	s.poll("a snapshot", func() error {
		s.put(first, 1, "before")
		if found, _ := filepath.Glob(filepath.Join(first.dir, "snapshots", "*.committed")); len(found) == 0 {
			return errRetry
		}
		return nil
	})
	next := s.join(nil)
	s.trust(next)
	if state := s.decoded(next, "/node/state"); state["startup_seqno"] == 0.0 {
		t.Fatalf("the new voter began without a snapshot: %v", state)
	}
	s.Node = next.Node
	id := s.nodeID(first)
	s.pass(removeAction(id))
	s.removable(id)
	s.gone(first)
	s.put(next, 1, "after")
	s.shows(reader, 1, "after")
	s.voting(1)
	if s.primary() != next {
		t.Error("the new voter does not lead")
	}
}

// TestRoleIsFixed lets a waiting node ask again with the other role.
func TestRoleIsFixed(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	for _, reader := range []bool{false, true} {
		a := newApplicant(t)
		a.body["synod_reader"] = reader
		if got := s.apply(s.nodes[0], a); got.status != 200 {
			t.Fatalf("got %d %s, want 200", got.status, got.body)
		}
		a.body["synod_reader"] = !reader
		if got := s.apply(s.nodes[0], a); got.status != 400 || !strings.Contains(got.body, string(synod.CodeInvalidNodeState)) {
			t.Errorf("a reader (%v) asks for the other role: %d %s", reader, got.status, got.body)
		}
	}
}

// TestResumeWaitsForNoReader resumes a service of one voter, whose read replica does not come back.
func TestResumeWaitsForNoReader(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startSealing(t)
	s.open()
	reader := newApplicant(t)
	reader.body["synod_reader"] = true
	if got := s.apply(&running{Node: s.Node}, reader); got.status != 200 {
		t.Fatalf("got %d %s, want 200", got.status, got.body)
	}
	s.pass(trustAction(identity.NodeIDOf(&reader.key.PublicKey)))
	s.record(1, "of the first life")
	s.allowSealing(true)
	s.wantSealed(0)
	s = killed(s, s)[0]
	command := s.resumeCommand()
	set(command, "60min", "recover", "sealed_resume_wait")
	s.launch(command, s.directories())
	s.ready(&running{Node: s.Node})
	s.wantRecord(1, "of the first life")
}
