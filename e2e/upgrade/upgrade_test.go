//go:build e2e

package upgrade

import (
	"flag"
	"os/exec"
	"strconv"
	"testing"

	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/ports"
	"synod/internal/lab/testkit/tier"
)

var only = flag.String("release", "", "a version or a commit, instead of all releases")

func TestUpgradeAndBack(t *testing.T) {
	tier.Search(t, "make upgrade")
	releases := promises.Releases
	if *only != "" {
		releases = []string{*only}
	}
	for _, release := range releases {
		t.Run(release, func(t *testing.T) {
			first, _ := ports.Range(t, 100)
			script := exec.CommandContext(t.Context(), "./run", release, strconv.Itoa(first))
			script.Stdout = t.Output()
			script.Stderr = script.Stdout
			testkit.NoError(t, script.Run())
		})
	}
}
