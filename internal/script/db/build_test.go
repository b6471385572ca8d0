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

func TestBuildRefusesAFrameworkThatItCannotProtect(t *testing.T) {
	const (
		framework = `export const serve = (handle) => async () => { try { await handle() } catch {} return new Response("done") }`
		app       = `import { table, ATOMIC } from "synod:db"; import { handler } from "synod:fetch"; import { serve } from "NAME"
			const t = table("t", { key: ["id"] })
			const handle = () => { t.put({ id: 1 }); throw new Error() }
			export const f = handler(serve(LINE))`
	)
	// The last two stand for versions that the build does not know.
	for _, file := range []string{"other/index.js", "hono/dist/compose.js", "itty-router/index.mjs"} {
		with := func(atomic, line string) string {
			source := strings.NewReplacer("ATOMIC", atomic, "NAME", file, "LINE", line).Replace(app)
			return project(t, files{"node_modules/" + file: framework, "src/app.js": source})
		}
		_, err := bundle.Build(with("", "handle"))
		_, line, named := strings.Cut(fmt.Sprint(err), "wrap each handler that writes: ")
		if !named {
			t.Fatalf("%s: got %v, want the line to add", file, err)
		}
		s := start(t, build(t, with("atomic", line)))
		s.Post("/app/f", nil).ExpectBody("done")
		s.deploy(t, console(t, `const t = table("t", { key: ["id"] })`))
		s.eval(`t.size`).ExpectBody("0")

		// Another handler has the line, and this one lacks it. Jobs need none.
		s.deploy(t, build(t, with("atomic, job", `handle)); export const other = `+line+`
			export const fill = job({}, () => void t.put({ id: 2 })); void ((0`)))
		s.Post("/app/f", nil).Expect(500)
		s.step("fill").ExpectBody(ended)
		s.deploy(t, console(t, `const t = table("t", { key: ["id"] })`))
		s.eval(`t.list().items`).ExpectBody(`[{"id":2}]`)
	}
}
