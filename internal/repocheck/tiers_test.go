package repocheck

import (
	"go/build"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// TestCIReachesEachTestFile looks for the two ways in which a test can miss CI without being listed
// as left out: a build tag that CI does not set, and a module that it does not enter.
func TestCIReachesEachTestFile(t *testing.T) {
	ci := build.Default
	ci.GOOS, ci.GOARCH, ci.BuildTags = "linux", "amd64", []string{"e2e"}
	makefile := readText(t, "Makefile")
	sources(t, func(name, _ string) {
		if !strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, "_windows_test.go") {
			return
		}
		compiled := testkit.Must(ci.MatchFile(inRepo(path.Dir(name)), path.Base(name)))
		if !compiled {
			t.Errorf("CI does not compile %s: replace its build tag by a call of package tier", name)
		}
		module := moduleOf(name)
		if module != "." && !strings.Contains(makefile, "cd "+module+" && $(call test,check)") {
			t.Errorf("CI does not run %s: add the module %s to unit-modules in the Makefile", name, module)
		}
	})
}

func moduleOf(file string) string {
	dir := path.Dir(file)
	_, err := os.Stat(inRepo(path.Join(dir, "go.mod")))
	if err != nil && dir != "." {
		return moduleOf(dir)
	}
	return dir
}

// A search that names a misspelt or removed target would never run.
func TestEachSearchNamesATarget(t *testing.T) {
	search := regexp.MustCompile(`tier\.Search\(t, "(?:make (?:-C (\S+) )?)?([^"]*)"\)`)
	sources(t, func(name, text string) {
		for _, match := range search.FindAllStringSubmatch(text, -1) {
			makefile, target := path.Join(match[1], "Makefile"), match[2]
			rules := readText(t, makefile)
			if !strings.Contains(rules, "\n"+target+":") {
				t.Errorf("%s waits for the target %q, which %s lacks", name, target, makefile)
			}
		}
	})
}
