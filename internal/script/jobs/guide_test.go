package jobs

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/unittest"
)

func TestTheGuidesExamplePassesItsTest(t *testing.T) {
	files := map[string]string{
		"app.json":   `{"endpoints":{"/":{"get":{"js_module":"app.js","js_function":"home","mode":"readonly","authn_policies":["no_auth"]}}}}`,
		"src/app.ts": "export const home = () => ({});\n",
	}
	page := testkit.Must(os.ReadFile(testkit.Repo("docs/develop/jobs.md")))
	namedBlock := regexp.MustCompile("(?s)```ts\n// (\\S+)\n(.*?)```")
	for _, block := range namedBlock.FindAllStringSubmatch(string(page), -1) {
		files[block[1]] += block[2]
	}
	dir := t.TempDir()
	testkit.NoError(t, os.Mkdir(filepath.Join(dir, "src"), 0o700))
	for name, text := range files {
		testkit.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	results, err := unittest.Run(t.Context(), dir, unittest.Options{})
	if err != nil || len(results) != 1 || results[0].Failure != "" {
		t.Errorf("got %+v and %v, want one test that passes", results, err)
	}
}
