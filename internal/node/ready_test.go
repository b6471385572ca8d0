package node_test

import (
	"testing"

	"synod/internal/lab/testkit/tier"
)

// TestNodeIsNotReadyAfterStopNotice: a load balancer sends no new clients to a node that is about to stop.
func TestNodeIsNotReadyAfterStopNotice(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := startNodes(t, 1)
	r := s.primary()
	s.responses(r, 204, "/node/ready/app")
	s.responses(r, 204, "/node/ready/gov")
	r.SetStopNotice()
	s.responses(r, 503, "/node/ready/app")
	s.responses(r, 503, "/node/ready/gov")
}
