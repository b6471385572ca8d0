package repocheck

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// TestEachRaftTrapNamesExistingTests wants tests for each trap of the raft library in traps.md, and wants
// all that a trap names to exist. In package consensus, this check would run that package's slow tests
// again after each change of a node's test.
func TestEachRaftTrapNamesExistingTests(t *testing.T) {
	code := readText(t, "internal/lab/sim/bug.go") + readText(t, "internal/lab/sim/testdata/mutants.txtar")
	for _, dir := range []string{"consensus", "consensus/apply", "lab/sim", "node", "node/frontend"} {
		pattern := testkit.Repo("internal", dir, "*_test.go")
		for _, file := range testkit.Must(filepath.Glob(pattern)) {
			code += readText(t, file)
		}
	}
	rows := regexp.MustCompile(`(?m)^\| (\d+) \|.*\|(.*)\|$`).FindAllStringSubmatch(readText(t, "internal/consensus/traps.md"), -1)
	const traps = 35
	if len(rows) != traps {
		t.Fatalf("got %d rows, want %d", len(rows), traps)
	}
	cited := regexp.MustCompile("`([^`]+)`|“([^”]+)”")
	for i, row := range rows {
		if row[1] != fmt.Sprint(i+1) {
			t.Errorf("got the number %s, want %d", row[1], i+1)
		}
		names := cited.FindAllStringSubmatch(row[2], -1)
		if len(names) == 0 {
			t.Errorf("row %s names no test", row[1])
		}
		for _, n := range names {
			var found bool
			switch name := n[1] + n[2]; {
			case strings.HasSuffix(name, ".txt"):
				_, err := os.Stat(inRepo("internal/lab/sim/testdata/transcripts/" + name))
				found = err == nil
			case n[1] != "":
				found = strings.Contains(code, "func "+name+"(")
			default:
				found = strings.Contains(code, name)
			}
			if !found {
				t.Errorf("row %s names %s, which does not exist", row[1], n[0])
			}
		}
	}
}
