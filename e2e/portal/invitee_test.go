//go:build e2e

package portal

import (
	"testing"

	"synod/e2e/harness"
)

// TestInviteeOnTranslatedPages admits a member while browsers translate, and checks what she is offered before and after.
func TestInviteeOnTranslatedPages(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "invitee.mjs", server.Portal, server.Data, t.TempDir())
}
