//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestStolenLaptopSignsNothing gives a thief a member's browser with an open session. It also locks a key of
// an earlier release, and unlocks with Chromium's virtual authenticator.
func TestStolenLaptopSignsNothing(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "lock.mjs", server.Portal, server.Data, t.TempDir())
}
