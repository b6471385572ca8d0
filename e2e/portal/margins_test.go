//go:build e2e

package portal

import (
	"os"
	"path/filepath"
	"testing"

	"synod/e2e/harness"
)

// TestTwoMembersAreWarned follows the traps of a small network, and has a member subscribe to its votes.
func TestTwoMembersAreWarned(t *testing.T) {
	t.Parallel()
	in, config := newInbox(t), filepath.Join(t.TempDir(), "config.json")
	text := `{"notifications":{"allowForMembers":["` + in.webhook + `"],"email":{"server":"` + in.mail + `","from":"synod@example.com","security":"none"}}}`
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	server := harness.StartTempServer(t, harness.Bin("synod"), "--config", config)
	scripts.Browse(t, "margins.mjs", server.Portal, "http://"+in.webhook)
}
