package repocheck

import (
	"regexp"
	"strings"
	"testing"
)

func TestEachPackageHasAComment(t *testing.T) {
	for _, p := range listPackages(t) {
		if p.Name != "main" && p.Doc == "" {
			t.Errorf("%s has no package comment", p.ImportPath)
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

// TestTestsDoNotSleep lets only the files that use testing/synctest sleep: their clock is not the
// machine's. On a busy machine, no real pause is long enough for the event that a test expects.
func TestTestsDoNotSleep(t *testing.T) {
	sources(t, func(name, text string) {
		if !strings.HasSuffix(name, "_test.go") || name == "internal/repocheck/style_test.go" || strings.Contains(text, `"testing/synctest"`) {
			return
		}
		for i, line := range strings.Split(text, "\n") {
			if sleeps(line) {
				t.Errorf("%s:%d sleeps: wait for a condition with testkit.Eventually, use testing/synctest, or give testkit.Elapse the reason why real time must pass", name, i+1)
			}
		}
	})
}

var waitForTimer = regexp.MustCompile(`<-time\.(After|Tick|NewTimer|NewTicker)\(`)

// sleeps reports whether a line waits for time alone. In a select, a timer only limits another wait.
func sleeps(line string) bool {
	inSelect := strings.HasPrefix(strings.TrimSpace(line), "case ")
	return strings.Contains(line, "time.Sleep(") || (!inSelect && waitForTimer.MatchString(line))
}

func TestSleepsAreRecognized(t *testing.T) {
	for line, want := range map[string]bool{
		"time.Sleep(d)":                   true,
		"<-time.After(d)":                 true,
		"for ; !ok(); <-time.After(d) {":  true,
		"func() { <-time.NewTimer(d).C }": true,
		"case <-time.After(d):":           false,
		"deadline := time.After(d)":       false,
	} {
		if got := sleeps("\t" + line); got != want {
			t.Errorf("%s: got %t, want %t", line, got, want)
		}
	}
}
