//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserRefusesSwappedKey has the server found a service with its own encryption key in the place of a founder's.
func TestBrowserRefusesSwappedKey(t *testing.T) {
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "charter.mjs", server.Portal, server.Data, t.TempDir())
}

// TestBrowserFollowsOnlySignedRecovery takes three browsers through a change of members and a recovery.
func TestBrowserFollowsOnlySignedRecovery(t *testing.T) {
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "succession.mjs", server.Portal, server.Data, t.TempDir())
}
