//go:build e2e

package portal

import (
	"context"
	"testing"
)

// TestMembersSignWhatTheySee uses the pages of synod portal --connect, with a server that lies.
func TestMembersSignWhatTheySee(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	run(ctx, t, "../../tools/browser")
	address, data := server(ctx, t)
	run(ctx, t, "node", "signing.mjs", address, data, t.TempDir())
}
