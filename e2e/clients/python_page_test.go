//go:build e2e

package clients

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
)

// TestPythonPage runs the examples of the package's README, which form one program.
func TestPythonPage(t *testing.T) {
	tier.Search(t, "make long") // CI has TestProtocol
	t.Parallel()
	s, dir := startService(t, testkit.Repo("examples", "logging-ts"), 1), t.TempDir()
	testkit.NoError(t, os.Symlink(filepath.Dir(s.ServiceCert), filepath.Join(dir, "sb")))
	page := string(readFile(t, testkit.Repo("clients", "python", "README.md")))
	var program strings.Builder
	for _, block := range harness.CodeBlocks(page, "python") {
		program.WriteString(strings.ReplaceAll(block, "https://127.0.0.1:8000", s.URL))
	}
	got := harness.In(dir).Run(t, filepath.Join(installed(t, "python"), "venv", "bin", "python"), "-c", program.String())
	if want := "Hello\n200 receipts\nfirst change at seqno 1\nsame receipt: True\n"; got != want {
		t.Errorf("the examples print %q, want %q", got, want)
	}
}
