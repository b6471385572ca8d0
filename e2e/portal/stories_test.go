//go:build e2e

package portal

import (
	"path/filepath"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit/ports"
)

// TestMembersLiveTheirStories takes three members through all files of stories/, on one network under a host name.
// The script cuts the server's power, so it starts and ends all processes itself. With -v, it prints each story's steps.
func TestMembersLiveTheirStories(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	harness.WriteJSON(t, filepath.Join(dir, "server.json"), ports.ForServer(t, map[string]any{}))
	// With port 0, another test could get the server's port while the power is off.
	withAxe.Browse(t, "stories/main.mjs", harness.Bin("synod"), dir, ports.Address(t))
}
