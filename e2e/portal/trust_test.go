//go:build e2e

package portal

import (
	"os"
	"path/filepath"
	"strconv"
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

// TestBrowserOutlastsPowerCuts kills the server with all its nodes. Sealed resume, a member's approval and a keeper
// bring networks back. The script restarts the server, and ends all processes.
func TestBrowserOutlastsPowerCuts(t *testing.T) {
	// With the default ports, the server of another test could take a network's address while the power is off.
	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, "config.json"), []byte(`{"endpoint": {"portsFrom": 26100, "portsTo": 26119}}`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	server := harness.In(dir).StartServer(t, harness.Bin("synod"), "--data", t.TempDir(), "--config", "config.json")
	scripts.Browse(t, "reboot.mjs", server.Portal, server.Data, dir, strconv.Itoa(server.PID()))
}
