package node_test

import (
	"testing"

	"synod/internal/lab/testkit/tier"
)

// The primary checks a forwarding node again after the handler. That must not refuse the request that
// retires this node.
func TestNodeForwardsItsOwnRetirement(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 2)
	primary, follower := s.primary(), s.followers()[0]
	id := s.nodeID(follower)
	s.Node = follower.Node
	s.pass(removeAction(id))
	s.Node = primary.Node
	s.removable(id)
}
