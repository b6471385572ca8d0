package node_test

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"synod/examples/logging/logapp"
	"synod/internal/node"
)

// A part copies its dependencies when it is made. One that is left out, or made too late, stays nil,
// and the node would panic at its first use, perhaps only in a recovery.
func TestEachPartGetsItsDependencies(t *testing.T) {
	t.Parallel()
	s := newService(t)
	n, err := node.Start(s.nodeOptions(logapp.New(), s.path("node0"), s.configuration("node0", s.startCommand()), slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	// These are the parts' own state, which a new service does not have before it runs.
	want := []string{
		"client.Releases", "founder.first", "initial.Evidence", "initial.File", "initial.withheld", "loader.Evidence", "loader.File",
		"loader.withheld", "peers.verifier", "recovery.Previous", "scrubber.pass", "sealer.dir", "snapshotter.settled",
	}
	if got := n.NilFields(); !slices.Equal(got, want) {
		t.Errorf("nil fields: got %q, want %q", got, want)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.Run(ctx); err != nil {
		t.Error(err)
	}
}
