package promises

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Snapshot fails the test unless a file has exactly one line for each name in now, with that name's meaning.
// With update, it writes the file instead.
func Snapshot(t testing.TB, file string, now map[string]string, update bool) {
	t.Helper()
	if update {
		text := strings.Join(linesOf(now), "")
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil { //nolint:gosec // a file of the repository
			t.Fatal(err)
		}
		return
	}
	gone, added := compare(t, file, now)
	if gone != "" || added != "" {
		t.Errorf("%s differs from the code. If you meant this change, run make tidy. "+
			"If users lose something, also add an upgrade step to CHANGELOG.md.\nGone:\n%sNew:\n%s", file, gone, added)
	}
}

// Keep fails the test unless a file lists exactly the stored properties in now, each with its kind. No command
// rewrites the file, because users' data still has a property that the code has dropped.
func Keep(t testing.TB, file string, now map[string]string) {
	t.Helper()
	gone, added := compare(t, file, now)
	if gone != "" {
		t.Errorf("Stored data has these properties of %s. Keep reading them (docs/compatibility.md):\n%s", file, gone)
	}
	if added != "" {
		t.Errorf("These properties are stored for the first time. Add them to %s:\n%s", file, added)
	}
}

// compare returns the lines that only the file has, and those that only now has.
func compare(t testing.TB, file string, now map[string]string) (gone, added string) {
	t.Helper()
	text, err := os.ReadFile(file) //nolint:gosec // a test's own file
	if err != nil {
		t.Fatal(err)
	}
	listed := slices.Sorted(strings.Lines(string(text)))
	current := linesOf(now)
	return missing(listed, current), missing(current, listed)
}

// linesOf returns a sorted line for each name. Names and meanings have no line breaks.
func linesOf(meanings map[string]string) []string {
	var lines []string
	for name, meaning := range meanings {
		lines = append(lines, name+": "+meaning+"\n")
	}
	slices.Sort(lines)
	return lines
}

// missing joins the lines that a sorted list lacks.
func missing(lines, sorted []string) string {
	var b strings.Builder
	for _, line := range lines {
		_, found := slices.BinarySearch(sorted, line)
		if !found {
			b.WriteString(line)
		}
	}
	return b.String()
}
