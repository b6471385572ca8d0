//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestMembersSignWhatTheySee uses the pages of synod portal --connect, with a server that lies.
func TestMembersSignWhatTheySee(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "signing.mjs", server.Portal, server.Data, t.TempDir())
}
