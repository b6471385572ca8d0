package repocheck

import (
	"regexp"
	"strings"
	"testing"
)

// Nodes are measured with Go's TLS in them, so tests with another version of Go would test other code.
func TestCIUsesTheGoOfReleases(t *testing.T) {
	const action = ".github/actions/setup/action.yml"
	version := regexp.MustCompile(`(?m)^RELEASE_GO +\?= go(\d+\.\d+\.\d+)$`).FindStringSubmatch(readText(t, "Makefile"))
	if version == nil {
		t.Fatal("RELEASE_GO in the Makefile names no patch release of Go")
	}
	if !strings.Contains(readText(t, action), `go-version: "`+version[1]+`"`) {
		t.Errorf("releases are built with Go %s: write this version into %s too", version[1], action)
	}
}
