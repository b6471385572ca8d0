//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserSignsProposalsAboutKeys raises the threshold, replaces a user's key, and removes that user.
func TestBrowserSignsProposalsAboutKeys(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "keys.mjs", server.Portal, server.Data, t.TempDir())
}
