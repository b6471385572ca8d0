package repocheck

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestNodeLinksOnlyListedModules makes each new module in the attested binary a decision. -update
// rewrites the table's line counts, but adds no module.
func TestNodeLinksOnlyListedModules(t *testing.T) {
	const name, begin, end = "docs/security/trusted-base.md", "<!-- linked -->\n\n", "\n<!-- /linked -->"
	out, err := exec.CommandContext(t.Context(), inRepo("tools/linked")).Output() //nolint:gosec // a script of the repository
	if err != nil {
		t.Fatalf("tools/linked: %v", err)
	}
	before, rest, _ := strings.Cut(readText(t, name), begin)
	listed, after, ok := strings.Cut(rest, end)
	if !ok {
		t.Fatalf("%s has no table between %q and %q", name, begin, end)
	}
	module := regexp.MustCompile("`.*`")
	if got, want := module.FindAllString(string(out), -1), module.FindAllString(listed, -1); !slices.Equal(got, want) {
		t.Fatalf("synod-node links the modules\n%v\nwant those in %s:\n%v\n"+
			"If the change is needed, copy the table of make linked there, and give the reason.", got, name, want)
	}
	if *update {
		writeFile(t, name, before+begin+string(out)+end+after)
	}
}
