//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestNoMeansNo has the members of a network with the rules of 0.3.0 accept the new ones, and then reject a proposal.
func TestNoMeansNo(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "tally.mjs", server.Portal, server.Data, t.TempDir())
}
