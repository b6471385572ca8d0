//go:build e2e

package portal

import (
	"strconv"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit/ports"
)

// TestBrowserRefusesSwappedKey has the server found a service with its own encryption key in the place of a founder's.
func TestBrowserRefusesSwappedKey(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "charter.mjs", server.Portal, server.Data, t.TempDir())
}

// TestBrowserFollowsOnlySignedRecovery takes three browsers through a change of members and a recovery.
func TestBrowserFollowsOnlySignedRecovery(t *testing.T) {
	t.Parallel()
	server := harness.StartTempServer(t, harness.Bin("synod"))
	scripts.Browse(t, "succession.mjs", server.Portal, server.Data, t.TempDir())
}

// TestBrowserOutlastsPowerCuts kills the server with all its nodes. Sealed resume, a member's approval and a keeper
// bring networks back. The script restarts the server, and ends all processes.
func TestBrowserOutlastsPowerCuts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	// With port 0, another test could get the server's port while the power is off.
	server := harness.In(dir).StartServer(t, harness.Bin("synod"), "--data", t.TempDir(), "--listen", ports.Address(t))
	scripts.Browse(t, "reboot.mjs", server.Portal, server.Data, dir, strconv.Itoa(server.PID()), server.Config)
}
