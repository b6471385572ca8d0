//go:build e2e

package e2e

import (
	"path/filepath"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
)

// TestCCFReadsAConvertedSnapshot has CCF's package verify the COSE receipt that a snapshot of 0.3.0 gets.
func TestCCFReadsAConvertedSnapshot(t *testing.T) {
	t.Parallel()
	const name = "snapshot_8_9.committed"
	out := t.TempDir()
	in(testkit.Repo("internal", "cli", "testdata", "release-0.3.0")).Run(t, harness.Bin("synod"),
		"ledger", "convert-snapshot", "snapshots/"+name, "ledger", "--out", out, "--service-cert", "service_cert.pem")
	says, ok := verify(t, "snapshot", filepath.Join(out, name))
	if !ok {
		t.Errorf("got %s, want a snapshot that verifies", says)
	}
}
