package fakesnp_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestNotInReleases: no binary of a release can simulate hardware, or trust what does.
func TestNotInReleases(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "synod/cmd/...", "synod/serve", "synod/examples/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	linked := strings.Fields(string(out))
	if !slices.Contains(linked, "synod/internal/node/tee") {
		t.Fatalf("the list lacks the node's own client: %.300s", out)
	}
	for _, p := range []string{"synod/internal/lab/fakesnp", "synod/internal/crypto/attest/simulated"} {
		if slices.Contains(linked, p) {
			t.Errorf("a release links %s", p)
		}
	}
}
