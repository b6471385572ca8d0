package hostile

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

var searchSeeds = flag.Uint64("search", 0, "TestMutants: search this number of seeds, instead of the recorded one")

// TestMutants switches off the checks in testdata/*mutants.txtar, one after the other, and wants a finding each time.
func TestMutants(t *testing.T) {
	tier.Search(t, "make hostile-mutants")
	list := mutants(t)
	binary := compileSwitches(t, list)
	for _, m := range list {
		t.Run(m.what, func(t *testing.T) {
			t.Parallel()
			finding := regexp.MustCompile(`seed \d+ on \w+: ` + m.finding + `: .*`)
			first, count, tries := m.seed, uint64(1), 4
			if *searchSeeds > 0 {
				first, count, tries = *from, *searchSeeds, 1
			}
			var out []byte
			// On a busy machine the host can give up too early, or a thread can run ahead of it.
			for try := range tries {
				run := exec.CommandContext(t.Context(), binary, "-test.run=^"+m.search.test+"$", "-test.v", //nolint:gosec // built above
					fmt.Sprint("-from=", first), fmt.Sprint("-seeds=", count), fmt.Sprint("-moves=", count == 1), "-like="+*like, "-platform="+cmp.Or(*only, string(m.platform)),
					fmt.Sprint("-wait-limit=", time.Duration(1<<(2*try))**waitLimit))
				run.Env = append(os.Environ(), switchVariable+"="+m.what)
				if out, _ = run.CombinedOutput(); finding.Match(out) { // it fails if it finds the leak
					t.Logf("try %d: %s", try+1, finding.Find(out))
					return
				}
			}
			t.Errorf("got no %s, want one. If the plans have changed, find another seed with -search:\n%s", m.finding, out)
		})
	}
}

// compileSwitches builds this package's tests with an overlay, in which a variable selects the mutant.
func compileSwitches(t *testing.T, list []mutant) (binary string) {
	dir := t.TempDir()
	listing := testkit.Must(withSwitches(t, list).WriteOverlay(dir, fmt.Sprintf("import \"os\"\n\nvar checkOff = os.Getenv(%q)", switchVariable)))
	binary = filepath.Join(dir, "hostile.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", listing, "-o", binary, ".") //nolint:gosec // files of the test
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return binary
}
