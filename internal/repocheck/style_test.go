package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEachPackageHasDocGo(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.Name != "main" && !slices.Contains(p.GoFiles, "doc.go") {
			t.Errorf("%s has no doc.go", p.ImportPath)
		}
	}
}

func TestNoFileNamesAMachinePath(t *testing.T) {
	machinePath := regexp.MustCompile(`(?:^|[^A-Za-z0-9_.])/(work|farm|root|tmp)/`)
	sources(t, func(name, text string) {
		for i, line := range strings.Split(text, "\n") {
			if !strings.Contains(line, "/") {
				continue
			}
			m := machinePath.FindStringSubmatch(line)
			// tools/release names paths in images, and in a Debian of its own.
			if m != nil && !(strings.HasPrefix(name, "tools/release/") && (m[1] == "root" || m[1] == "tmp")) {
				t.Errorf("%s:%d: %q is a path of one machine", name, i+1, m[0])
			}
		}
	})
}

// TestTestsDoNotSleep lets only tests in a synctest bubble sleep: their
// clock is not the machine's.
func TestTestsDoNotSleep(t *testing.T) {
	sources(t, func(name, text string) {
		if strings.HasSuffix(name, "_test.go") && name != "internal/repocheck/style_test.go" && !strings.Contains(text, `"testing/synctest"`) &&
			strings.Contains(text, "time.Sleep(") {
			t.Errorf("%s sleeps: poll for what it waits for, or use testing/synctest", name)
		}
	})
}
