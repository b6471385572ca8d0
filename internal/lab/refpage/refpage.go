package refpage

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the pages of docs/reference")

// directory is found when the process starts: tests may change the working directory.
var directory = findDirectory()

func findDirectory() string {
	dir, err := os.Getwd()
	for err == nil && dir != filepath.Dir(dir) {
		if _, missing := os.Stat(filepath.Join(dir, "go.mod")); missing == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return filepath.Join(dir, "docs", "reference")
}

// Keep fails if the page name, such as "tables.md", differs from text. With the
// flag -update it writes the page instead.
func Keep(t testing.TB, name, text string) {
	t.Helper()
	file := filepath.Join(directory, name)
	if old, err := os.ReadFile(file); err == nil && string(old) == text { //nolint:gosec // a file of the repository
		return
	}
	if !*update {
		t.Fatalf("docs/reference/%s differs from the code: run make tidy", name)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil { //nolint:gosec // a file of the repository
		t.Fatal(err)
	}
}
