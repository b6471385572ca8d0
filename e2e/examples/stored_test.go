//go:build e2e

package examples

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"synod/e2e/harness"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/script/scaffold"
)

// Today's templates begin with the rows that those of a release have stored, and respond as they did.
func TestTemplatesOpenStoredData(t *testing.T) {
	recordings, err := filepath.Glob("testdata/release-*/*.json")
	if err != nil || len(recordings) == 0 {
		t.Fatalf("found no recordings: %v", err)
	}
	for _, recording := range recordings {
		t.Run(recording, func(t *testing.T) {
			dir := projectWithoutTests(t, strings.TrimSuffix(filepath.Base(recording), ".json"))
			version := strings.TrimPrefix(filepath.Base(filepath.Dir(recording)), "release-")
			hasTextKey := !slices.Contains(promises.Since("0.5.0"), version)
			if filepath.Base(recording) == "notes.json" {
				restoreKeys(t, filepath.Join(dir, "src", "app.ts"), hasTextKey)
			}
			for name, from := range map[string]string{
				"recorded.json":  recording,
				"recording.ts":   "testdata/recording.ts",
				"replay.test.ts": "testdata/replay.test.ts",
			} {
				testkit.NoError(t, os.WriteFile(filepath.Join(dir, "src", name), []byte(harness.ReadText(t, from)), 0o600))
			}
			harness.In(dir).Run(t, harness.Bin("synod"), "app", "test", ".")
		})
	}
}

// restoreKeys gives the default template the keys that earlier projects have, since a table cannot change them.
// Up to 0.6.0, an ID is not decoded. Up to 0.4.0, it is stored as a text.
func restoreKeys(t *testing.T, file string, hasTextKey bool) {
	t.Helper()
	source := strings.ReplaceAll(harness.ReadText(t, file), "request.pathParams", "request.params")
	if hasTextKey {
		source = strings.Replace(source, `key: ["id"]`, `textKey: (note) => note.id`, 1)
	}
	testkit.NoError(t, os.WriteFile(file, []byte(source), 0o600))
}

// projectWithoutTests returns the directory of a new project. name is a template, or notes for the default.
func projectWithoutTests(t *testing.T, name string) string {
	t.Helper()
	project := scaffold.Project{Lang: scaffold.TypeScript, Name: name}
	if name != "notes" {
		project.Template = name
	}
	dir := t.TempDir()
	files, err := scaffold.Write(dir, project)
	testkit.NoError(t, err)
	for _, file := range files {
		if strings.HasSuffix(file, ".test.ts") {
			testkit.NoError(t, os.Remove(filepath.Join(dir, file)))
		}
	}
	testkit.NoError(t, os.Symlink(testkit.Repo("examples", "node_modules"), filepath.Join(dir, "node_modules")))
	return dir
}
