//go:build e2e

package upgrade

import (
	"path/filepath"
	"strconv"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

// present is the directory with the binaries of this build.
var present = testkit.Repo("bin")

// runScript passes a script two directories of binaries, the first of its ports, and further arguments.
func runScript(t *testing.T, name, first, second string, more ...string) {
	t.Helper()
	port, _ := ports.Range(t, 30)
	script := harness.Runner{}.Command(t.Context(), "./"+name, append([]string{first, second, strconv.Itoa(port)}, more...)...)
	script.Stdout = t.Output()
	script.Stderr = script.Stdout
	testkit.NoError(t, script.Run())
}

func TestOwnNodesUpgradeAndGoBack(t *testing.T) {
	tier.Search(t, "make upgrade")
	runScript(t, "nodes", harness.LastRelease(t), present)
}

func TestKeepersOfBothReleasesRecover(t *testing.T) {
	tier.Search(t, "make upgrade")
	runScript(t, "keepers", harness.LastRelease(t), present)
}

func TestFoundersActivateAtAServerOfTheOtherRelease(t *testing.T) {
	tier.Search(t, "make upgrade")
	last := harness.LastRelease(t)
	// A server offers the examples only if they were built before it, which needs npm.
	source := harness.In(filepath.Dir(last))
	source.Run(t, "make", "examples")
	source.Run(t, "go", "build", "-trimpath", "-o", "bin/", "./cmd/synod")
	runScript(t, "founders", present, last, "customImage", "sample", "four-eyes", "registry", "shared-risk", "ledger")
	runScript(t, "founders", last, present, "shared-risk", "ledger")
}
