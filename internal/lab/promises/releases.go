package promises

import (
	"slices"
	"testing"
)

// Releases are the versions of docs/compatibility.md, oldest first. Directories named release-VERSION
// have what they stored.
var Releases = []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"}

// Since returns the releases from a version on: those that store what came with it.
func Since(version string) []string { return Releases[slices.Index(Releases, version):] }

// Stored is for tests that open files of an earlier release. If the test fails, it logs
// advice.
func Stored(t testing.TB) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("This release must read everything that earlier releases stored: support the old format together with the new one (docs/compatibility.md).")
		}
	})
}
