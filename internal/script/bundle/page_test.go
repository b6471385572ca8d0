package bundle

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func withPage(t *testing.T, script string) string {
	t.Helper()
	return unpack(t, `
-- app.json --
`+manifest("app.js", "f")+`
-- src/app.js --
import html from "../web/index.html";
import script from "../web/main.ts?browser";
export const f = () => html + script;
console.log(f());
-- web/index.html --
`+"\ufeff<p>é</p>\r\n<hr>"+`
-- web/main.ts --
`+script+`
-- web/lib.ts --
export const title: string = "from the library";
-- web/logo.svg --
<svg/>
`)
}

func TestPageIsImportedAsText(t *testing.T) {
	dir := withPage(t, `import { title } from "./lib"; import logo from "./logo.svg"; document.title = title + logo;`)
	res, err := Build(dir)
	if err != nil {
		t.Fatal(err)
	}
	source := res.Bundle.Texts()["app.js"]
	for _, want := range []string{`"<p>é</p>\n<hr>\n"`, `var title = "from the library"`, "<svg/>"} {
		if !strings.Contains(source, want) {
			t.Errorf("the module lacks %s:\n%s", want, source)
		}
	}
	if strings.Contains(source, filepath.Base(filepath.Dir(dir))) {
		t.Errorf("the module names its directory:\n%s", source)
	}
	for _, file := range []string{"index.html", "main.ts", "lib.ts", "logo.svg"} {
		if !slices.Contains(res.Inputs, filepath.Join(dir, "web", file)) {
			t.Errorf("%s is not among the inputs %q", file, res.Inputs)
		}
	}
	test, err := BuildTest(dir, "src/app.js", "export {}")
	if err != nil || !strings.Contains(test.Source, "from the library") {
		t.Errorf("as a test: %v", err)
	}
}

func TestFaultsOfAPageHaveTheirPlace(t *testing.T) {
	dir := withPage(t, "\nimport './parts/gone.ts'")
	_, err := Build(dir)
	faults, ok := errors.AsType[*Error](err)
	if !ok || !strings.Contains(err.Error(), "web/main.ts:2:") || !slices.Contains(faults.Inputs, filepath.Join(dir, "web", "parts", "gone.ts")) {
		t.Fatalf("a missing import: %#v", err)
	}
	if err := os.Remove(filepath.Join(dir, "web", "main.ts")); err != nil {
		t.Fatal(err)
	}
	if _, err := Build(dir); err == nil || !strings.Contains(err.Error(), "src/app.js:2:") {
		t.Errorf("a missing script: %v", err)
	}
}

func TestPageBuildsThroughALink(t *testing.T) {
	dir := withPage(t, `document.title = "linked";`)
	link := filepath.Join(t.TempDir(), "a", "link")
	if err := errors.Join(os.Mkdir(filepath.Dir(link), 0o700), os.Symlink(dir, link)); err != nil {
		t.Fatal(err)
	}
	direct, err := Build(dir)
	if err != nil {
		t.Fatal(err)
	}
	linked, err := Build(link)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := linked.Bundle.Texts()["app.js"], direct.Bundle.Texts()["app.js"]; got != want {
		t.Errorf("through the link:\n%s\nwant:\n%s", got, want)
	}
}
