package node_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"synod"
	"synod/app"
	"synod/client"
	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/nodewire"
	"synod/internal/store/tables"
)

// largeRecord is the message of the records that fill a store.
var largeRecord = strings.Repeat("x", 500_000)

func (s *service) ownMetrics(r *running) nodewire.SynodMetrics {
	s.t.Helper()
	var m nodewire.Metrics
	testkit.NoError(s.t, json.Unmarshal([]byte(s.responses(r, 200, "/node/metrics")), &m))
	return m.Synod
}

// limitIs waits until all nodes know the limit of the state, and returns the node that one of them names.
func (s *service) limitIs(want int64) (by synod.NodeID) {
	s.t.Helper()
	for _, r := range s.nodes {
		s.poll(fmt.Sprint("the limit ", want), func() error {
			m := s.ownMetrics(r)
			by = m.StateLimitNode
			if m.StateLimit != want {
				return fmt.Errorf("it is %d", m.StateLimit)
			}
			return nil
		})
	}
	return by
}

func (s *service) putLarge(r *running, id int, header ...string) response {
	s.t.Helper()
	header = append(header, "content-type", "application/json", "x-synod-wait", "committed")
	return s.request(r, "POST", "/app/log/private", fmt.Sprintf(`{"id":%d,"msg":%q}`, id, largeRecord), header...)
}

// fill adds records from an ID on, and returns that of the first one that is refused.
func (s *service) fill(r *running, id int) int {
	s.t.Helper()
	for ; s.putLarge(r, id).status == 200; id++ {
		if id > 40 {
			s.t.Fatal("no write is refused")
		}
	}
	s.wantFull(r, id)
	return id
}

func (s *service) wantFull(r *running, id int) {
	s.t.Helper()
	var got response
	s.poll("a primary's response", func() error {
		got = s.putLarge(r, id)
		if got.status == 503 {
			return errRetry
		}
		return nil
	})
	if got.status != 507 || got.header.Get("retry-after") == "" || !strings.Contains(got.body, synod.CodeStoreFull) {
		s.t.Fatalf("got %+v, want 507 StoreFull with retry-after", got)
	}
	got = s.request(r, "GET", fmt.Sprint("/app/log/private?id=", id), "")
	if !strings.Contains(got.body, "No such record") {
		s.t.Fatalf("got status %d, want no such record", got.status)
	}
}

func TestSmallestVoterLimitsTheState(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const small, large = 2 << 20, 6 << 20
	s := newService(t)
	s.stateLimit = large
	s.startNodes(3)
	first := s.nodes[0]
	s.stateLimit = small
	smallest := s.join(nil)
	s.trust(smallest)
	s.voting(4)
	if by := s.limitIs(small); by != s.nodeID(smallest) {
		t.Errorf("the metrics name %s, want the small node", by)
	}
	next := s.fill(s.nodes[1], 0) // forwarded
	s.logs(first, "the store is full")
	if m := s.ownMetrics(first); m.RefusedForState != 2 || m.StateBytes > small || m.StateBytes < small-2*int64(len(largeRecord)) {
		t.Errorf("got %d refusals at %d bytes", m.RefusedForState, m.StateBytes)
	}

	if got := s.putLarge(first, 0, "idempotency-key", "overwrite"); got.status != 200 {
		t.Fatalf("an overwrite: %+v", got)
	}
	if got := s.request(first, "DELETE", "/app/log/private?id=1", "", "idempotency-key", "delete"); got.status != 200 {
		t.Fatalf("a delete: %+v", got)
	}
	s.put(first, 1, largeRecord)

	s.gone(first)
	s.wantFull(s.primary(), next)

	s.commit(removeAction(s.nodeID(smallest)))
	s.nodes = s.nodes[:2]
	s.limitIs(large)
	s.gone(smallest)
	s.primary()
	if more := s.fill(s.nodes[0], next); more < 2*next {
		t.Errorf("%d records fit, and %d did with a third of the memory", more, next)
	}
}

func TestIdempotencyRecordsGiveWayInAFullStore(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.app, s.stateLimit = app.New("large responses"), 1<<20
	s.app.Post("/touch", func(c *app.Context) error {
		c.Tx().Put("rows", []byte("k"), nil)
		c.Bytes("text/plain", []byte(largeRecord))
		return nil
	}, app.UserCert)
	s.launch(s.startCommand(), nil)
	s.open()
	for i := range 12 {
		s.poll("a write with a key", func() error {
			got := s.request(s.nodes[0], "POST", "/app/touch", "", "idempotency-key", fmt.Sprint(i), "x-synod-wait", "committed")
			if got.status == 503 {
				return errRetry
			}
			if got.status != 200 {
				t.Fatalf("got %+v", got)
			}
			return nil
		})
	}
	if got := s.ownMetrics(s.nodes[0]).StateBytes; got > 3<<20 {
		t.Errorf("the state has %d bytes, so too few records were forgotten", got)
	}
}

func TestFullServiceMovesAndRecovers(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	const tiny, limit = 1 << 20, 6 << 20
	s := newService(t)
	s.app, s.stateLimit = logapp.New(), limit
	s.launch(s.startCommand(), s.directories())
	s.open()
	first := s.nodes[0]
	next := s.fill(first, 0)
	s.commit(client.Action{Name: "trigger_snapshot"})

	// With a vote, the end of this node would be the end of the quorum.
	s.stateLimit = tiny
	tooSmall := s.join(nil)
	id := s.nodeID(tooSmall)
	s.status(id, tables.NodePending)
	s.commit(trustAction(id))
	s.logs(tooSmall, "the state is too large for this node")
	s.logs(first, "a node gets no vote")
	s.put(first, 0, largeRecord)
	s.gone(tooSmall)
	s.put(first, 0, largeRecord)
	s.limitIs(limit)

	// A recovery is never refused.
	s.stateLimit = tiny
	s = s.recover(true)
	s.reopen()
	first = s.nodes[0]
	s.logs(first, "the state is too large for this node")
	s.wantRecord(next-1, largeRecord)
	s.wantFull(first, next)
	id = s.limitIs(tiny)

	// Without a vote for such a node, the service could not replace a lost one.
	equal := s.join(nil)
	s.trust(equal) // a learner is never ready

	s.stateLimit = 2 * limit
	larger := s.join(nil)
	s.trust(larger)
	s.commit(removeAction(id), removeAction(s.nodeID(equal)))
	s.nodes, s.Node = s.nodes[2:], larger.Node
	s.limitIs(2 * limit)
	s.primary()
	s.put(larger, next, largeRecord)
}
