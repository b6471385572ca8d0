//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserReplacesALostKey replaces a key of three in ten steps, which ends the old laptop's open session.
func TestBrowserReplacesALostKey(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "lost_key.mjs", server.Portal, harness.Bin("synod"), server.Data, t.TempDir())
}
