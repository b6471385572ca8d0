//go:build e2e

package clients

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestPythonPage runs the examples of docs/develop/python.md, which form one program.
func TestPythonPage(t *testing.T) {
	t.Parallel()
	s, dir := startService(t, repo(t, "examples", "logging-ts"), 1), t.TempDir()
	check(t, os.Symlink(filepath.Dir(s.ServiceCert), filepath.Join(dir, "sb")))
	page := string(readFile(t, repo(t, "docs", "develop", "python.md")))
	var program strings.Builder
	for _, block := range regexp.MustCompile("(?s)```python\n(.*?)```").FindAllStringSubmatch(page, -1) {
		program.WriteString(strings.ReplaceAll(block[1], "https://127.0.0.1:8000", s.URL))
	}
	got := must(t, dir, filepath.Join(installed(t, "python"), "venv", "bin", "python"), "-c", program.String())
	if want := "Hello\n200 receipts\nfirst change at seqno 1\nsame receipt: True\n"; got != want {
		t.Errorf("the examples print %q, want %q", got, want)
	}
}
