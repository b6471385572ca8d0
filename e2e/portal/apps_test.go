//go:build e2e

package portal

import (
	"context"
	"testing"
)

// TestDeveloperDebugsAndRollsBack calls an application as each kind of caller, finds and fixes an exception, reads the
// past of a table, and rolls back.
func TestDeveloperDebugsAndRollsBack(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, _ := server(ctx, t)
	run(ctx, t, "node", "developer.mjs", address, t.TempDir())
}
