//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestPagesTellOfOutage visits each page of a network, and then loses the connection, the node and the network.
func TestPagesTellOfOutage(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "outage.mjs", server.Portal, server.Data, t.TempDir())
}
