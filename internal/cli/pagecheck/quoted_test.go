package pagecheck

import (
	"os"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

// TestDocumentedScriptsAreTheTestedOnes exists because the tests of package cli run copies of these scripts.
func TestDocumentedScriptsAreTheTestedOnes(t *testing.T) {
	for script, page := range map[string]string{
		"internal/cli/testdata/key-helper": "docs/reference/formats/key-helpers.md",
		"internal/cli/testdata/verify-job": "docs/develop/deploy.md",
	} {
		shown := testkit.Must(os.ReadFile(testkit.Repo(page)))
		tested := testkit.Must(os.ReadFile(testkit.Repo(script)))
		if !strings.Contains(string(shown), string(tested)+"```") {
			t.Errorf("%s does not show %s: make the same change in both", page, script)
		}
	}
}
