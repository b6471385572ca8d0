//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"synod/e2e/harness"
)

// TestTutorialCommandsRun types docs/start/tutorial.md.
func TestTutorialCommandsRun(t *testing.T) {
	// Nodes outlive their server, so a failure must delete the network too.
	const cleanup = "trap '[ $? = 0 ] || synod network delete notes --yes; kill $(jobs -p) 2>/dev/null || true; wait' EXIT\n"
	_, out := harness.RunBlocks(t, append([]string{cleanup}, harness.PageCommands(t, "docs/start/tutorial.md", 12)...))
	rest := out
	for _, want := range []string{
		"3 passed", "deployed by proposal", `{"text":"Buy milk"}`,
		"exit code 6: more votes are needed", `{"text":"Buy milk"}`,
		"length: note.text.length", "is Accepted", `{"text":"Buy milk","length":8}`,
		"verified: JSON receipt",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("the page's commands do not say %q at its place:\n%s", want, out)
		}
	}
}
