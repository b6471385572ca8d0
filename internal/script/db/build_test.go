package db_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
	"synod/internal/script/scaffold"
	"synod/internal/script/unittest"
)

const handler = "\nexport const f = () => ({})"

func TestMembersSeeADependency(t *testing.T) {
	built := testkit.Must(bundle.Build(project(t, files{
		"tsconfig.json": `{"compilerOptions":{"useDefineForClassFields":false}}`,
		"src/app.js":    imports + `table("t", { key: (r) => r })` + handler,
	})))
	texts := built.Bundle.Texts()
	names := slices.Sorted(maps.Keys(texts))
	if !slices.Equal(names, []string{"app.js", db.Module, bundle.JobsModule}) || len(built.Warnings)+len(built.Bundle.Review()) > 0 {
		t.Errorf("got the modules %v, and the warnings %v %v", names, built.Warnings, built.Bundle.Review())
	}
	source := testkit.Must(built.AttachSource(t.Context(), "test"))
	want := fmt.Sprintf("%s sha256:%x", db.Version, sha256.Sum256([]byte(texts[db.Module])))
	if source.Dependencies[db.Specifier] != want || len(source.Files) != 2 {
		t.Errorf("got %+v, want the dependency %s", source, want)
	}
	if strings.Contains(texts[db.Module], testkit.Repo()) {
		t.Error("the module has a path of this machine")
	}
}

func TestTypesAloneAddNothing(t *testing.T) {
	b := build(t, project(t, files{"src/app.ts": `import { Key } from "synod:db"; let key: Key` + handler}))
	if len(b.Modules) != 1 || string(b.Metadata) != manifest("/f") {
		t.Errorf("got %d modules, and %s", len(b.Modules), b.Metadata)
	}
}

func TestTemplateHasJobEndpoints(t *testing.T) {
	dir := t.TempDir()
	testkit.Must(scaffold.Write(dir, scaffold.Project{Lang: scaffold.TypeScript, Name: "notes"}))
	b := build(t, dir)
	if b.Texts()[db.Module] == "" || !strings.Contains(string(b.Metadata), "/synod/jobs") {
		t.Errorf("got %s, want synod:db with jobs", b.Metadata)
	}
}

func TestPlainTableHasNoJobEndpoints(t *testing.T) {
	b := build(t, project(t, files{"src/app.js": `import { table } from "synod:db"; table("t", { textKey: (r) => r.id })` + handler}))
	if b.Texts()[db.Module] == "" || strings.Contains(string(b.Metadata), "/synod/jobs") {
		t.Errorf("got %s, want synod:db without jobs", b.Metadata)
	}
}

func TestBuildNamesMistakes(t *testing.T) {
	for want, texts := range map[string]files{
		"src/app.js:2: the module does not load: TypeError: This job would never run": {"src/app.js": imports + "\njob({}, () => {})"},

		"under one name":                  {"src/app.js": imports + `export const a = job({}, () => {}), b = a`},
		`"t" is declared twice`:           {"src/app.js": imports + `table("t", { key: (r) => r.a }); table("t", { key: (r) => r.b })`},
		"more than 500 tables":            {"src/app.js": imports + `for (let i = 0; i < 501; i++) table("t" + i, { key: (r) => r })`},
		"src/jobs.js: its jobs never run": {"src/jobs.js": imports},
		"needs this path for jobs":        {"src/app.js": imports, "app.json": manifest("/synod/jobs/x")},
		"require cannot load synod:db":    {"src/app.js": `require("synod:db")`},
		"synod:db needs ccf.rows1":        {"src/app.js": imports + `delete ccf.rows1; table("t", { key: (r) => r })`},
	} {
		texts["src/app.js"] += handler
		var warnings []string
		built, err := bundle.Build(project(t, texts))
		if err == nil {
			warnings = built.Warnings
			_, err = unittest.Load(t.Context(), built.Bundle)
		}
		if !strings.Contains(fmt.Sprint(warnings, err), want) {
			t.Errorf("got %v %v, want %q", warnings, err, want)
		}
	}
}
