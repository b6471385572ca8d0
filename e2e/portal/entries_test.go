//go:build e2e

package portal

import (
	"context"
	"testing"
)

// TestFounderVerifiesAnEntry goes from the wizard to a verified entry of a ledger, and checks its receipt offline.
func TestFounderVerifiesAnEntry(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, _ := server(ctx, t)
	run(ctx, t, "node", "entries.mjs", address, t.TempDir())
}
