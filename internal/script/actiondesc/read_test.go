package actiondesc

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestExamplesDescribeAllTheirActions(t *testing.T) {
	files, err := filepath.Glob("../../../examples/*/constitution/*.js")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var defined, described []string
		for _, m := range regexp.MustCompile(`actions\.set\(["'](\w+)`).FindAllSubmatch(text, -1) {
			defined = append(defined, string(m[1]))
		}
		all, faults := Read(string(text))
		for _, d := range all {
			described, faults = append(described, d.Name), append(faults, d.Check()...)
		}
		if len(faults) > 0 || !slices.Equal(defined, described) {
			t.Errorf("%s defines %v and describes %v; faults: %v", file, defined, described, faults)
		}
	}
}

func TestLimitsAreReported(t *testing.T) {
	padded := func(size int) string { return fmt.Sprintf("/* @action a%*s*/\n", size, `{"title":"A"}`) }
	for _, c := range []struct {
		text, fault string
		read        int
	}{
		{padded(sizeMax) + padded(sizeMax+1), "the limit is 32768", 1},
		{strings.Repeat(padded(20), 10*countMax), "the limit is 200", countMax},
		{strings.Repeat("/* @action a\n", 1e5), "does not end", 0},
	} {
		if all, faults := Read(c.text); len(all) != c.read || len(faults) != 1 || !strings.Contains(faults[0].What, c.fault) {
			t.Errorf("got %d and %v, want %d and %q", len(all), faults, c.read, c.fault)
		}
	}
}
