//go:build e2e

package portal

import (
	"context"
	"testing"
)

// TestPagesTellOfOutage reads metrics and logs, and then loses the connection, the node and the network.
func TestPagesTellOfOutage(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, data := server(ctx, t)
	run(ctx, t, "node", "outage.mjs", address, data, t.TempDir())
}
