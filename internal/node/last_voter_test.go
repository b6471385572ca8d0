package node_test

import (
	"errors"
	"strings"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/store/tables"
)

// TestLastVoterIsNotRemoved: nodes that wait or are retired do not count as remaining.
func TestLastVoterIsNotRemoved(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	primary, follower := s.primary(), s.followers()[0]
	s.Node = primary.Node
	refused := func(what string, actions ...client.Action) {
		t.Helper()
		p, err := s.propose(actions...)
		if e, ok := errors.AsType[*synod.Error](err); !ok || e.Status != 400 || !strings.Contains(e.Message, "transition_node_to_trusted") {
			t.Fatalf("%s: got %+v, %v; want 400 with the advice to trust another node", what, p, err)
		}
	}
	last := removeAction(s.nodeID(primary))
	refused("all at once", removeAction(s.nodeID(follower)), last)
	s.retire(follower)
	refused("beside a retired node", last)
	pending := s.nodeID(s.join(nil))
	s.status(pending, tables.NodePending)
	refused("beside a pending node", last)
	s.put(primary, 1, "it still serves")
	s.pass(last, trustAction(pending))
}
