//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestDeveloperDebugsAndRollsBack calls an application as each kind of caller, finds and fixes an exception, reads the
// past of a table, and rolls back.
func TestDeveloperDebugsAndRollsBack(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "developer.mjs", server.Portal, t.TempDir())
}
