//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserUpgradesOldRules has a member propose the present rules for those of 0.3.0, while the server alters its copy.
func TestBrowserUpgradesOldRules(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "rules.mjs", server.Portal, server.Data, t.TempDir())
}
