//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestBrowserTellsTrueSourceFromFalse shows a member without a terminal an honest bundle, one that differs from its
// source, and statements that the server has withheld, forged or moved.
func TestBrowserTellsTrueSourceFromFalse(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "statements.mjs", server.Portal, server.Data, t.TempDir())
}
