package node_test

import (
	"errors"
	"strings"
	"testing"

	"synod/client"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/custody"
	"synod/internal/store/tables"
)

// What a former node has fed to a node would outlive a catch-up in indexes and in the application's
// memory. So the node ends. The service goes on, and its successor joins from the offered snapshot.
func TestNodeOnHardwareSkipsNoTransactions(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.changes = []change{func(cfg object) { set(cfg, "200KB", "ledger", "chunk_size") }}
	s.startNodes(1)
	first, value := s.nodes[0], strings.Repeat("x", 100<<10)
	for i := range 30 {
		s.put(first, i, value)
	}
	s.damageFirstFile(first, -1)

	s.on(allowedGuest(t))
	late := s.mayEnd(s.joining(func(cfg object) { set(cfg, false, "command", "join", "fetch_recent_snapshot") }))
	id := s.nodeID(late)
	s.status(id, tables.NodePending)
	s.pass(trustAction(id))
	s.poll("the node's end", func() error {
		select {
		case <-late.ended:
			return nil
		default:
			return errRetry
		}
	})
	if !errors.Is(late.err, custody.ErrNoCatchUp) {
		t.Fatalf("the node ended with %v, want %v", late.err, custody.ErrNoCatchUp)
	}
	s.nodes = s.nodes[:1]
	s.pass(client.Action{Name: "remove_node", Args: object{"node_id": id}})

	s.on(allowedGuest(t))
	next := s.join(nil)
	s.trust(next)
	s.voting(2)
	s.shows(next, 0, value)
}
