//go:build e2e && linux

package attached

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"synod/e2e/harness"
	"synod/internal/base/hint"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func TestMain(m *testing.M) { harness.Isolate(m) }

// machine is what parties.mjs knows of one.
type machine struct {
	IP       string   `json:"ip"`
	Disk     string   `json:"disk"`
	Shell    []string `json:"shell"`
	Chromium string   `json:"chromium"` // starts the browser in the machine's network
}

// TestPartiesVoteInTheirOwnPortals has members of a service with seats vote on two servers and without one, and admits a
// member who has only a browser. At its full size, it also opens every page, stalls a migration, recovers the service
// with that member's keeper and without it, and votes in a service without seats.
func TestPartiesVoteInTheirOwnPortals(t *testing.T) {
	t.Parallel()
	machines := testkit.Must(json.Marshal(newMachines(t, "alice", "bob", "carol", "dave", "erin")))
	args := []string{harness.Bin("synod"), string(machines)}
	if tier.Size(t, "recoveries", 0, 2) > 0 {
		args = append(args, "long")
	}
	harness.Runner{Timeout: 20 * time.Minute}.Browse(t, "main.mjs", args...)
}

func newMachines(t *testing.T, names ...string) map[string]machine {
	t.Helper()
	const bridge = "internet"
	harness.IP(t, "link add %s up type bridge", bridge)
	browser := strings.TrimSpace(harness.Runner{}.Run(t, testkit.Repo("tools", "browser")))
	disks := t.TempDir()
	machines := map[string]machine{}
	for i, name := range names {
		m := harness.NewMachine(t, name, filepath.Join(disks, name))
		t.Cleanup(func() { m.Kill(t) })
		own := machine{IP: fmt.Sprint("10.0.0.", i+1), Disk: m.Disk, Shell: m.Shell(), Chromium: filepath.Join(m.Disk, "bin", "browser")}
		m.Plug(t, bridge, own.IP)
		script := fmt.Sprintf("#!/bin/sh\nexec ip netns exec %s %s \"$@\"\n", name, hint.Quote(browser))
		testkit.NoError(t, os.WriteFile(own.Chromium, []byte(script), 0o700)) //nolint:gosec // a program
		machines[name] = own
	}
	return machines
}
