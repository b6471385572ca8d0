package node_test

import (
	"path/filepath"
	"strconv"
	"testing"

	"synod"
	"synod/client"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// The nodes that acknowledge a rekey do not know its commit yet. A former node could make them lose it,
// and another primary would write another state with the same secret and IV.
func TestSnapshotWaitsUntilNodesKnowTheRekey(t *testing.T) {
	tier.Check(t)
	t.Parallel()
	s := newService(t)
	s.on(allowedGuest(t))
	s.startNodes(1)
	primary := s.nodes[0]
	s.firstSnapshot(filepath.Join(primary.dir, "snapshots"))
	name := s.snapshotAfter(primary, func() {
		s.pass(client.Action{Name: "trigger_ledger_rekey"}, client.Action{Name: "trigger_snapshot"})
	})
	parts := snapshotName.FindStringSubmatch(name)
	state, err := strconv.ParseUint(parts[1], 10, 64)
	testkit.NoError(t, err)
	record, err := strconv.ParseUint(parts[2], 10, 64)
	testkit.NoError(t, err)
	if next, ok := primary.Replica().SignatureAfter(synod.SeqNo(state)); !ok || uint64(next) > record {
		t.Errorf("%s: the next commit is at %d, want one before the snapshot's record", name, next)
	}
}
