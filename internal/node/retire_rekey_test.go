package node_test

import (
	"bytes"
	"fmt"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/lab/testkit/tier"
	"synod/internal/node/core"
	"synod/internal/store/tables"
)

// The primary waits two election timeouts for a retired node to learn that it has left, and rekeys only
// after that. The host chooses the timeout. Members must not take the retirement for complete meanwhile.
func TestNodeWithCurrentSecretIsNotRemovable(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	cfg := s.configuration("node0", s.startCommand())
	set(cfg, "3600s", "consensus", "election_timeout")
	primary := s.run(logapp.New(), s.path("node0"), cfg)
	s.Node = primary.Node
	s.open()
	s.on(allowedGuest(t))
	leaving := s.join(func(cfg object) {
		asReader(cfg)
		set(cfg, false, "command", "join", "fetch_recent_snapshot")
	})
	s.trust(leaving)
	id := s.nodeID(leaving)
	s.gone(leaving) // the host cuts it off, and keeps its memory
	s.pass(removeAction(id))
	s.poll("the commit of the retirement", func() error {
		tx := s.Store().BeginCompacted()
		defer tx.Release()
		if row, _ := core.Readable[tables.NodeInfo](tx, tables.Nodes, string(id)); !row.RetiredCommitted {
			return fmt.Errorf("the node is %s", row.Status)
		}
		return nil
	})
	s.put(primary, 1, "after the retirement")

	_, listed := s.rows("/node/network/removable_nodes")[id]
	deleted := s.request(primary, "DELETE", "/node/network/nodes/"+string(id), "").status == 200
	if bytes.Equal(newestSecret(primary.Node), newestSecret(leaving.Node)) && (listed || deleted) {
		t.Errorf("a node with the current ledger secret is removable: %v, deleted: %v; want neither", listed, deleted)
	}
}
