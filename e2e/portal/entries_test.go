//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestFounderVerifiesAnEntry goes from the wizard to a verified entry of a ledger, and checks its receipt offline.
func TestFounderVerifiesAnEntry(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "entries.mjs", server.Portal, t.TempDir())
}
