package unittest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
	"synod/internal/script/bundle"
)

func application(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	files["app.json"] = `{"endpoints":{"/x":{"get":{"js_module":"app.js","js_function":"f","mode":"readonly","authn_policies":[]}}}}`
	if err := os.Mkdir(filepath.Join(dir, "src"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLoadNamesTheExceptionAndItsLine(t *testing.T) {
	tier.Check(t)
	const f = "\nexport function f() {}"
	for source, want := range map[string]string{
		"const fine: number = await Promise.resolve(1)" + f: "[] <nil>",
		"const settings: any = null;\n\nsettings.limit" + f: "[] src/app.ts:3: the module does not load: TypeError: cannot read property 'limit' of null",
		"new URL('a:b');\nnew URL('nothing')" + f:           "Invalid URL: nothing (from src/app.ts:2)",
		"const table = ccf.kv.t;\n(null as any).x" + f:      "[] src/app.ts:2: the module does not load",
		"if (!ccf.kv.t.size) throw 1" + f:                   "(with an empty store)] <nil>",
		"export const big = new ArrayBuffer(110 << 20)" + f: "or each request fails] <nil>",
		"throw ''" + f:                                    "app.js: the module does not load: an empty value",
		"await new Promise(() => {})" + f:                 "never ends",
		"Promise.reject(new Error())" + f:                 "[] <nil>",
		"export const f = 1":                              `module app.js exports no function "f"`,
		"ccf.kv.t.get(new ArrayBuffer(1)).byteLength" + f: "(with an empty store)] <nil>",
		"import {handler} from 'synod:fetch'; export const f = handler(() => new Response())": `GET /x lacks "openapi": {"x-synod-raw-query": true}`,
	} {
		built, err := bundle.Build(application(t, map[string]string{"src/app.ts": source}))
		if err != nil {
			t.Fatal(err)
		}
		warnings, err := Load(t.Context(), built.Bundle)
		if got := fmt.Sprint(warnings, " ", err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}

func TestUnitTestsHaveTheWebAPI(t *testing.T) {
	results, err := Run(t.Context(), application(t, map[string]string{
		"src/app.js":      `export const f = () => ({ body: new URL("HTTPS://A.example").href })`,
		"src/app.test.js": `test("t", () => expect(app.get("/x").text()).toBe(new TextDecoder().decode(new TextEncoder().encode("https://a.example/"))))`,
	}), Options{})
	if err != nil || len(results) != 1 || results[0].Failure != "" {
		t.Errorf("got %+v, %v", results, err)
	}
}

func TestLoadWarnsOfAModuleThatIsImportedLater(t *testing.T) {
	built, err := bundle.Build(application(t, map[string]string{
		"src/app.js":  `export const f = () => import("./late.js")`,
		"src/late.js": "export {};\nnull.x",
	}))
	if err != nil {
		t.Fatal(err)
	}
	warnings, err := Load(t.Context(), built.Bundle)
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "late.js:2: the module does not load: TypeError") {
		t.Errorf("got %q, %v", warnings, err)
	}
}

func TestBodyThatIsNotJSONIs400ForAFetchHandler(t *testing.T) {
	dir := application(t, map[string]string{
		"src/app.js": `import { handler } from "synod:fetch";
			const hide = () => new Response("Internal Server Error", { status: 500 });
			const ways = {
				plain: (r) => r.json(), framework: (r) => r.text().then(JSON.parse).catch(hide),
				own: (r) => r.json().catch(() => new Response(null, { status: 422 })),
				other: (r) => r.text().then(() => JSON.parse("stored")).catch(hide),
			};
			export const f = handler((r) => ways[r.headers.get("way")](r));`,
		"src/app.test.js": `test("t", () => expect(["plain", "framework", "own", "other"].map((way) =>
			app.post("/x", { body: "{", headers: { way } }).status)).toEqual([400, 400, 422, 500]))`,
	})
	const endpoints = `{"endpoints":{"/x":{"post":{"js_module":"app.js","js_function":"f","mode":"readonly","authn_policies":[]}}}}`
	if err := os.WriteFile(filepath.Join(dir, "app.json"), []byte(endpoints), 0o600); err != nil {
		t.Fatal(err)
	}
	results, err := Run(t.Context(), dir, Options{})
	if err != nil || len(results) != 1 || results[0].Failure != "" {
		t.Errorf("got %+v, %v", results, err)
	}
}
