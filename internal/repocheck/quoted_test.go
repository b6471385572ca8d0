package repocheck

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"synod/internal/lab/promises"
	"synod/serve"
)

// outsider is a module that uses only what is public.
const outsider = "examples/bank"

// docBlocks returns the fenced blocks of a page by their language.
func docBlocks(t *testing.T, name string) map[string][]string {
	t.Helper()
	blocks := map[string][]string{}
	for i, part := range strings.Split("\n"+readText(t, name), "\n```") {
		if i%2 == 1 {
			language, text, _ := strings.Cut(part, "\n")
			blocks[language] = append(blocks[language], text)
		}
	}
	return blocks
}

// unindented is a text without the indentation of its lines.
func unindented(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, "\n")
}

// TestCodeInDocsMatchesTheExamples keeps the Go code in docs/ equal to that of the examples, which
// is compiled and tested.
func TestCodeInDocsMatchesTheExamples(t *testing.T) {
	var code strings.Builder
	for _, pattern := range []string{outsider + "/go.mod", outsider + "/*.go", outsider + "/*/*.go", "examples/logging/logapp/*.go", "client/example_test.go", "app/example_list_test.go"} {
		names, err := fs.Glob(os.DirFS(inRepo(".")), pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: got %v, want at least one file", pattern, err)
		}
		for _, name := range names {
			code.WriteString(unindented(readText(t, name)) + "\n")
		}
	}
	pages, err := fs.Glob(os.DirFS(inRepo(".")), "docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, page := range pages {
		quoted := docBlocks(t, page)["go"]
		if page == "docs/develop/go.md" {
			quoted = append(quoted, docBlocks(t, page)[""]...) // lines of go.mod
		}
		found += len(quoted)
		for _, block := range quoted {
			if !strings.Contains(code.String(), unindented(block)) {
				t.Errorf("%s quotes code that is in no example:\n%s", page, block)
			}
		}
	}
	if found < 20 {
		t.Errorf("found only %d blocks of Go", found)
	}
}

// TestInstallCommandsNameARelease has the commands that install Synod name a version that users can have: the newest
// release, or the version of this build, which a release writes there.
func TestInstallCommandsNameARelease(t *testing.T) {
	named := regexp.MustCompile(`(synod(?:-node|\.git)?[-_:@]v?|VERSION=)[0-9]+\.[0-9]+\.[0-9]+`)
	newest := promises.Releases[len(promises.Releases)-1]
	for _, page := range []string{"docs/develop/go.md", "docs/start/install.md"} {
		old := readText(t, page)
		text := named.ReplaceAllString(old, "${1}"+newest)
		switch {
		case !named.MatchString(old):
			t.Errorf("%s names no version", page)
		case old == named.ReplaceAllString(old, "${1}"+strings.TrimPrefix(serve.Version, "synod-")):
		case text != old && *update:
			writeFile(t, page, text)
		case text != old:
			t.Errorf("%s names another version than %s: run make tidy", page, newest)
		}
	}
}
