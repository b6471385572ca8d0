//go:build e2e

package portal

import (
	"os"
	"path/filepath"
	"testing"

	"synod/e2e/harness"
)

// TestSmallNetworkIsHonest has two members with sealed resume: the traps, a swapped key, a reboot, and subscriptions.
func TestSmallNetworkIsHonest(t *testing.T) {
	t.Parallel()
	in, config := newInbox(t), filepath.Join(t.TempDir(), "config.json")
	text := `{"notifications":{"allowForMembers":["` + in.webhook + `"],"email":{"server":"` + in.mail + `","from":"synod@example.com","security":"none"}}}`
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	server := harness.StartTempServer(t, harness.Bin("synod"), "--config", config)
	scripts.Browse(t, "small.mjs", server.Portal, server.Data, t.TempDir(), "http://"+in.webhook)
}
