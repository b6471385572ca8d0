//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserRefusesSwappedKey has the server found a service with its own encryption key in the place of a founder's.
func TestBrowserRefusesSwappedKey(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "charter.mjs", server.Portal, server.Data, t.TempDir())
}

// TestBrowserRefusesUnsignedRecovery has the operator open a restored service alone, after a change of members that
// nobody has signed.
func TestBrowserRefusesUnsignedRecovery(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "succession.mjs", server.Portal, server.Data, t.TempDir())
}
