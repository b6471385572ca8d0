package harness

import (
	"slices"
	"strings"
	"testing"

	"synod/internal/base/oldest"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
)

// LastRelease returns the directory with the binaries of the release from which this one upgrades.
func LastRelease(t testing.TB) string {
	t.Helper()
	return buildRelease(t, oldest.Release)
}

// RefusedRelease returns the directory with the binaries of the newest release that this one refuses.
func RefusedRelease(t testing.TB) string {
	t.Helper()
	return buildRelease(t, promises.Releases[slices.Index(promises.Releases, oldest.Release)-1])
}

// buildRelease needs the repository's history. The first call for a release compiles it, so there is no timeout.
func buildRelease(t testing.TB, version string) string {
	t.Helper()
	return strings.TrimSpace(Runner{}.Run(t, testkit.Repo("e2e/upgrade/build"), version))
}
