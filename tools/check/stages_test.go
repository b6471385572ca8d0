//go:build linux

package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

func partsOfMakeCheck(t *testing.T, cores string) []part {
	t.Helper()
	inClone(t)
	t.Setenv("CORES", cores)
	return allParts(testkit.Must(suite("check").readPlan()))
}

// packagesOf returns the packages that a variable in a part's command selects.
func packagesOf(command, variable string) map[string]bool {
	value := regexp.MustCompile(variable + `=('[^']*'|\S+)`).FindStringSubmatch(command)
	if value == nil {
		return nil
	}
	return lines("go", append([]string{"list", "-e", "-find", "-tags", "e2e"}, strings.Fields(strings.Trim(value[1], "'"))...)...)
}

// A package that no part takes would leave CI without a trace.
func TestEachPackageIsInOnePartOfMakeCheck(t *testing.T) {
	tier.Check(t)
	runs := map[string]int{}
	for _, p := range partsOfMakeCheck(t, "2") {
		if strings.Contains(p.command, " e2e-portal ") {
			runs["synod/e2e/portal"]++
			runs["synod/e2e/portal/attached"]++
		}
		excepted := packagesOf(p.command, "EXCEPT")
		for name := range packagesOf(p.command, "PACKAGES") {
			if !excepted[name] {
				runs[name]++
			}
		}
	}
	const withTests = `{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}`
	for name := range lines("go", "list", "-e", "-find", "-tags", "e2e", "-f", withTests, "./...") {
		if runs[name] != 1 {
			t.Errorf("%d parts run %s, want 1", runs[name], name)
		}
	}
}

func TestChangeRepeatsThePartsThatReadTheFile(t *testing.T) {
	tier.Check(t)
	parts := partsOfMakeCheck(t, "2")
	for _, c := range []struct {
		file, part string
		repeats    bool
	}{
		{"docs/start/tutorial.md", "lint/repository", true},
		{"docs/start/tutorial.md", "e2e/guides", true},
		{"docs/start/tutorial.md", "e2e/managed", false},
		{"docs/start/tutorial.md", "e2e/nodes", false},
		{"docs/start/tutorial.md", "e2e-portal/all", false},
		{"docs/start/tutorial.md", "lint/go", false},
		{"docs/operate/managed-service.md", "e2e/nodes", true},
		{"docs/operate/disaster-recovery.md", "e2e/nodes", true},
		{"docs/operate/kubernetes.md", "operator/all", true},
		{"e2e/lifecycle_test.go", "e2e/nodes", true},
		{"e2e/lifecycle_test.go", "e2e/seats", false},
		{"e2e/seats/new_test.go", "e2e/seats", true},
		{"e2e/seats/new_test.go", "e2e/nodes", false},
		{"e2e/seats/new_test.go", "lint/go", true},
		{"e2e/harness/run.go", "e2e/seats", true},
		{"e2e/harness/run.go", "operator/all", true},
		{"e2e/snpnode/main.go", "e2e/nodes", true},
		{"e2e/portal/person.mjs", "e2e-portal/all", true},
		{"e2e/portal/person.mjs", "e2e/examples", true},
		{"e2e/portal/person.mjs", "e2e/seats", false},
		{"internal/lab/testkit/wait.go", "e2e/seats", true},
		{"internal/node/testdata/release-0.1.0/new", "e2e/nodes", true},
		{"internal/cli/testdata/new.txtar", "unit/cli", true},
		{"internal/cli/testdata/new.txtar", "e2e-portal/all", false},
	} {
		i := slices.IndexFunc(parts, func(p part) bool { return p.String() == c.part })
		if i < 0 {
			t.Fatalf("make check has no part %s", c.part)
		}
		got := parts[i].files.has(c.file)
		if got != c.repeats {
			t.Errorf("a change of %s repeats %s: got %t, want %t", c.file, c.part, got, c.repeats)
		}
	}
}

func TestMoreCoresRunMoreParts(t *testing.T) {
	tier.Check(t)
	var two, eight []part
	t.Run("two", func(t *testing.T) { two = partsOfMakeCheck(t, "2") })
	t.Run("eight", func(t *testing.T) { eight = partsOfMakeCheck(t, "8") })
	for i, p := range two {
		if eight[i].width != 4*p.width {
			t.Errorf("%s: got the width %d on eight cores, want %d", p, eight[i].width, 4*p.width)
		}
	}
}
