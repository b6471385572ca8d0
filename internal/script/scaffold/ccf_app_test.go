package scaffold_test

import (
	"os"
	"path/filepath"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/lab/testkit/tier"
	"synod/internal/script/scaffold"
	"synod/internal/script/unittest"
)

// Without synod:db, the handlers themselves must refuse text that is not UTF-8.
func TestTemplateForCCFPassesItsOwnTests(t *testing.T) {
	tier.Check(t)
	const library = "node_modules/@microsoft/ccf-app"
	dir := t.TempDir()
	testkit.Must(scaffold.Write(dir, scaffold.Project{Lang: scaffold.TypeScript, Name: "notes", CCFApp: true}))
	testkit.NoError(t, os.CopyFS(filepath.Join(dir, library), os.DirFS(testkit.Repo("examples/logging-ts/"+library))))
	results := testkit.Must(unittest.Run(t.Context(), dir, unittest.Options{}))
	if len(results) == 0 {
		t.Fatal("the template has no tests")
	}
	for _, r := range results {
		if r.Failure != "" {
			t.Errorf("%s: %s", r.Name, r.Failure)
		}
	}
}
