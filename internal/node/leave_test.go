package node_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// removable waits until nodes may be stopped.
func (s *service) removable(ids ...synod.NodeID) {
	s.t.Helper()
	s.poll("nodes to be removable", func() error {
		list := s.rows("/node/network/removable_nodes")
		for _, id := range ids {
			if row := list[id]; row.Status != tables.NodeRetired {
				return fmt.Errorf("%.8s is not: %v", id, list)
			}
		}
		if len(list) != len(ids) {
			return fmt.Errorf("%d are, want %d", len(list), len(ids))
		}
		return nil
	})
}

// phase is how a node sees its own part in consensus.
func (s *service) phase(r *running) (membership, phase, leadership string) {
	s.t.Helper()
	var body struct {
		Details struct {
			MembershipState string `json:"membership_state"`
			RetirementPhase string `json:"retirement_phase"`
			LeadershipState string `json:"leadership_state"`
		}
	}
	a := s.requestOn(r, "self", "GET", "/node/consensus", "")
	if err := json.Unmarshal([]byte(a.body), &body); err != nil {
		s.t.Fatalf("%s: %v", a.body, err)
	}
	return body.Details.MembershipState, body.Details.RetirementPhase, body.Details.LeadershipState
}

// retire takes a node out as an operator does: members remove it, it is stopped
// once that is safe, and its record is deleted.
func (s *service) retire(r *running) {
	s.t.Helper()
	id := s.nodeID(r)
	s.pass(removeAction(id))
	if s.Node == r.Node { // one that has left may not hear of it
		for _, o := range s.nodes {
			if o != r {
				s.Node = o.Node
			}
		}
	}
	s.removable(id)
	s.gone(r)
	if a := s.request(s.nodes[len(s.nodes)-1], "DELETE", "/node/network/nodes/"+string(id), ""); a.status != 200 || a.body != "true" {
		s.t.Errorf("DELETE: %d %s", a.status, a.body)
	}
	s.poll("the record to be gone", func() error {
		if _, there := s.rows("/node/network/nodes")[id]; there {
			return errors.New("it is there")
		}
		return nil
	})
}

// TestRetiredFollowerCanBeRemoved follows a follower's retirement from outside, and looks at what
// its process does afterwards.
func TestRetiredFollowerCanBeRemoved(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	follower := s.followers()[0]
	id := s.nodeID(follower)
	s.Node = s.primary().Node
	del := func(id synod.NodeID) response {
		return s.request(s.primary(), "DELETE", "/node/network/nodes/"+string(id), "")
	}
	if a := del("00"); a.status != 404 || !strings.Contains(a.body, "No such node") {
		t.Errorf("DELETE of nobody: %d %s", a.status, a.body)
	}
	if a := del(id); a.status != 400 || !strings.Contains(a.body, "NodeNotRetiredCommitted") {
		t.Errorf("DELETE of a trusted node: %d %s", a.status, a.body)
	}
	if m, p, _ := s.phase(follower); m != "Active" || p != "" {
		t.Errorf("before: %s %s", m, p)
	}
	s.put(follower, 1, "one")
	s.pass(removeAction(id))
	s.removable(id)
	s.poll("the node to know that it is retired", func() error {
		if m, p, l := s.phase(follower); m != "Retired" || p != "RetiredCommitted" || l != "None" {
			return fmt.Errorf("%s %s %s", m, p, l)
		}
		return nil
	})
	// It goes on responding to local reads from what it has. The primary takes nothing from it:
	// it could speak for anybody.
	if a := s.request(follower, "GET", "/app/log/private?id=1", "", "x-synod-consistency", "local"); !strings.Contains(a.body, `"one"`) {
		t.Errorf("a local read on a retired node: %d %s", a.status, a.body)
	}
	if a := s.request(follower, "POST", "/app/log/private", `{"id":2,"msg":"two"}`); a.status != 503 || !strings.Contains(a.body, synod.CodeInvalidNodeState) {
		t.Errorf("a write by way of a retired node: %d %s", a.status, a.body)
	}
	for _, path := range []string{"/node/ready/app", "/node/ready/gov"} {
		if a := s.request(follower, "GET", path, ""); a.status != 204 {
			t.Errorf("%s on a retired node: %d", path, a.status)
		}
	}
	if a := del(id); a.status != 200 {
		t.Errorf("DELETE: %d %s", a.status, a.body)
	}
	s.poll("the record to be gone", func() error {
		if a := del(id); a.status != 404 {
			return fmt.Errorf("%d %s", a.status, a.body)
		}
		return nil
	})
	select {
	case <-follower.ended:
		t.Errorf("a retired node ended by itself: %v", follower.err)
	default:
	}
	s.gone(follower)
	s.voting(2)
	s.put(s.nodes[0], 3, "three")
}

// A node that members have removed responds to a session's next request, and says that it is the last.
func TestRetiredNodeEndsSessionsWithAResponse(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	follower := s.followers()[0]
	s.Node = s.primary().Node
	conn, err := tls.Dial("tcp", follower.Address("main"), s.tls())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // the node has closed it
	responses := bufio.NewReader(conn)
	send := func(text string) {
		t.Helper()
		if _, err := fmt.Fprint(conn, text); err != nil {
			t.Fatal(err)
		}
	}
	const line, rest = "GET /node/consensus HTTP/1.1\r\n", "host: x\r\n\r\n"
	receive := func() (closes, drains bool) {
		t.Helper()
		resp, err := http.ReadResponse(responses, nil)
		if err != nil {
			t.Fatalf("got %v, want a response", err)
		}
		var body struct{ Details struct{ Drains bool } }
		if err := errors.Join(json.NewDecoder(resp.Body).Decode(&body), resp.Body.Close()); err != nil {
			t.Fatal(err)
		}
		return resp.Close, body.Details.Drains
	}
	send(line + rest)
	if closes, drains := receive(); closes || !drains {
		t.Errorf("a trusted node: got close %t and drains %t, want false and true", closes, drains)
	}
	send(line) // the votes can take longer than a retired node keeps an idle session
	s.pass(removeAction(s.nodeID(follower)))
	s.poll("the node to know that it is retired", func() error {
		if _, phase, _ := s.phase(follower); phase != "RetiredCommitted" {
			return fmt.Errorf("its phase is %q", phase)
		}
		return nil
	})
	send(rest)
	if closes, _ := receive(); !closes {
		t.Error("a retired node: got a response that keeps the session, want connection: close")
	}
}

// A retired primary leads until it can hand over, so clients cannot assume that it refuses their writes.
func TestRetiredPrimaryExecutesWritesUntilItHasASuccessor(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	primary, absent := s.primary(), s.join(nil)
	id := s.nodeID(absent)
	s.status(id, tables.NodePending)
	s.gone(absent)
	s.pass(trustAction(id), removeAction(s.nodeID(primary)))
	s.poll("the primary to know that it is retired", func() error {
		if got, _, _ := s.phase(primary); got != "Retired" {
			return fmt.Errorf("got %q, want Retired", got)
		}
		return nil
	})
	s.put(primary, 1, "one")
	s.shows(primary, 1, "one")
}

// TestRetiringPrimaryHandsOver has the primary retire itself: it hands over, and the
// service goes on without it.
func TestRetiringPrimaryHandsOver(t *testing.T) {
	t.Parallel()
	s := startNodes(t, 3)
	first := s.primary()
	s.Node = first.Node
	s.put(first, 1, "one")
	s.retire(first)
	s.voting(2)
	second := s.primary()
	s.shows(second, 1, "one")
	s.put(second, 2, "two")
	// And again, down to one.
	s.Node = s.followers()[0].Node
	s.retire(second)
	s.voting(1)
	s.put(s.nodes[0], 3, "three")
	for i, want := range []string{"one", "two", "three"} {
		s.shows(s.nodes[0], i+1, want)
	}
}

// TestServiceSurvivesReplacementOfAllNodes replaces every node of a service, one by one, and then all at
// once in one proposal.
func TestServiceSurvivesReplacementOfAllNodes(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3, snapshotEvery(40))
	s.put(s.nodes[0], 1, "one")
	for i := range 3 {
		old := s.nodes[0]
		s.trust(s.join(nil))
		s.voting(4)
		s.retire(old)
		s.voting(3)
		s.put(s.nodes[i], 10+i, "during")
	}
	// Only a primary writes snapshots, and those who wrote the earlier ones may all have left.
	s.snapshotAfter(s.primary(), func() { s.pass(client.Action{Name: "trigger_snapshot"}) })
	old := append([]*running{}, s.nodes...)
	var fresh []*running
	actions := []client.Action{}
	for range 3 {
		r := s.join(nil)
		s.status(s.nodeID(r), tables.NodePending)
		fresh = append(fresh, r)
		actions = append(actions, trustAction(s.nodeID(r)))
	}
	var ids []synod.NodeID
	for _, r := range old {
		ids = append(ids, s.nodeID(r))
		actions = append(actions, removeAction(s.nodeID(r)))
	}
	s.pass(actions...)
	for _, r := range fresh {
		s.ready(r)
	}
	s.Node = fresh[0].Node
	s.removable(ids...)
	for _, r := range old {
		s.gone(r)
	}
	s.voting(3)
	s.put(fresh[1], 2, "two")
	// All began with a snapshot: nobody may begin earlier now.
	a := s.apply(s.primary(), newApplicant(t))
	if a.status != 400 || !strings.Contains(a.body, "StartupSeqnoIsOld") || !strings.Contains(a.body, "must be used instead") {
		t.Errorf("a node without a snapshot: %d %s", a.status, a.body)
	}
	last := newApplicant(t) // of release 0.6.0, which gets its snapshot only by catching up
	last.body["synod"] = object{"oldest": 3, "newest": 3}
	a = s.apply(s.primary(), last)
	if a.status != 200 || !strings.Contains(a.body, "Pending") {
		t.Errorf("a node of the last release without a snapshot: %d %s", a.status, a.body)
	}
	for _, r := range fresh {
		s.shows(r, 1, "one")
		s.shows(r, 12, "during")
		s.shows(r, 2, "two")
	}
}

// TestOverlappingReconfigurationsComplete has a second change come while the first is under way.
func TestOverlappingReconfigurationsComplete(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 3)
	a, b := s.join(nil), s.join(nil)
	s.status(s.nodeID(a), tables.NodePending)
	s.status(s.nodeID(b), tables.NodePending)
	gone := s.followers()[0]
	id := s.nodeID(gone)
	s.Node = s.primary().Node
	s.pass(trustAction(s.nodeID(a)))
	s.pass(removeAction(id))
	s.pass(trustAction(s.nodeID(b)))
	s.ready(a)
	s.ready(b)
	s.removable(id)
	s.gone(gone)
	s.voting(4)
	for i, r := range s.nodes {
		s.put(r, i, "written")
	}
}

// TestStoppedPrimaryHandsOverWithoutElectionTimeout stops the primary as a process is stopped that gets SIGTERM, while clients write
// through all nodes and one does not read its responses. Another node leads within a second, although
// an election would take much longer, and no write that was reported as committed is lost. Each write
// that a follower has forwarded gets a certain response.
func TestStoppedPrimaryHandsOverWithoutElectionTimeout(t *testing.T) {
	tier.Check(t)
	// Not parallel: it measures the time until another node leads.
	s := startNodes(t, 3, func(cfg object) { set(cfg, "30s", "consensus", "election_timeout") })
	old, others := s.primary(), s.followers()
	feed, err := tls.Dial("tcp", old.Address("main"), s.tls())
	if err != nil {
		t.Fatal(err)
	}
	defer feed.Close() //nolint:errcheck // nobody reads it
	if _, err := fmt.Fprintf(feed, "GET /node/changes?maps=public:ccf.gov.nodes.info HTTP/1.1\r\nhost: x\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := feed.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	var mu sync.Mutex
	written := map[int]string{}
	for i, r := range s.nodes {
		c := s.at(r.Node, s.user)
		clients.Go(func() {
			defer c.Close()
			for id := 1000 * (i + 1); ctx.Err() == nil; id++ {
				msg := fmt.Sprint("write ", id)
				_, err := c.Do(ctx, client.Request{
					Method: "POST", Path: "/app/log/private", Wait: client.WaitCommitted, Body: fmt.Appendf(nil, `{"id":%d,"msg":%q}`, id, msg),
				})
				if refused, ok := errors.AsType[*synod.Error](err); ok && refused.Status == http.StatusGatewayTimeout {
					t.Errorf("write %d: got %v, want a certain response", id, err)
				}
				if err == nil {
					mu.Lock()
					written[id] = msg
					mu.Unlock()
				}
			}
		})
	}
	count := func() int { mu.Lock(); defer mu.Unlock(); return len(written) }
	s.poll("some writes", func() error {
		if count() < 100 {
			return errRetry
		}
		return nil
	})

	began := time.Now()
	stopped := make(chan error, 1)
	go func() { stopped <- old.stop() }()
	s.nodes = others
	s.Node = others[0].Node
	s.primary()
	took := time.Since(began)
	if took > time.Second {
		t.Errorf("another node leads after %s", took)
	}
	t.Logf("another node leads after %s", took)
	if err := <-stopped; err != nil {
		t.Error(err)
	}
	before := count()
	s.poll("more writes", func() error {
		if count() < before+100 {
			return errRetry
		}
		return nil
	})
	cancel()
	clients.Wait()
	c := s.at(others[0].Node, s.user)
	defer c.Close()
	for id, msg := range written {
		s.poll("a record", func() error {
			var got struct{ Msg string }
			_, err := c.Get(t.Context(), fmt.Sprintf("/app/log/private?id=%d", id), &got)
			if err == nil && got.Msg != msg {
				err = fmt.Errorf("it is %q, want %q", got.Msg, msg)
			}
			return err
		})
	}
}
