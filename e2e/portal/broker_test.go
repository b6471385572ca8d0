//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestKeyBrokerHasSampleData creates a network with the template, reads a workload's vote, and adds and removes the sample.
func TestKeyBrokerHasSampleData(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "broker.mjs", server.Portal, server.Data, t.TempDir())
}
