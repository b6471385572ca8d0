package bundle

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// buildWith builds an application whose main.js has this code beside its endpoint.
func buildWith(t *testing.T, code, moreFiles string) (*Result, error) {
	t.Helper()
	return Build(unpack(t, "-- app.json --\n"+manifest("main.js", "f")+"\n-- src/main.js --\n"+code+"\nexport function f() {}\n"+moreFiles))
}

func TestBundleGetsOnlyThePartsOfTheWebAPIThatItUses(t *testing.T) {
	for code, want := range map[string][]string{
		`console.log("URL")`:                                        nil,
		`const URL = () => 1; URL()`:                                nil,
		`function unused() { return new URL("a:b") }`:               nil,
		`console.log("quiet, subtle", console.log.bind(console))`:   nil,
		`f(typeof Intl === "object" ? Intl.NumberFormat("de") : 1)`: nil,
		`f(Intl.NumberFormat())`:                                    {"intl"},
		`const { URL } = globalThis; f(URL, globalThis["Headers"])`: {"url", "headers"},
		`const log = console; log.debug(1)`:                         {"console"},
		`f(console)`:                                                {"console"},
		`new URL("a:b")`:                                            {"url"},
		`globalThis.structuredClone(btoa(""))`:                      {"base64", "clone"},
		`const { subtle } = globalThis.crypto; subtle.x`:            {"random", "subtle"},
		`self.queueMicrotask(f)`:                                    {"self", "microtask"},
		"#!/bin/x\nconsole.table([])":                               {"console"},
	} {
		res, err := buildWith(t, code, "")
		if err != nil {
			t.Fatal(code, err)
		}
		texts := res.Bundle.Texts()
		var got []string
		for _, rest := range strings.Split(texts["main.js"], `import "./synod/web/`)[1:] {
			name, _, _ := strings.Cut(rest, `.js"`)
			if got = append(got, name); texts["synod/web/"+name+".js"] == "" {
				t.Errorf("%s: the bundle lacks %s", code, name)
			}
		}
		if !slices.Equal(got, want) || want == nil && len(texts) != 1 || strings.Contains(texts["main.js"], "#!") {
			t.Errorf("%s: got %q in %d modules, want %q", code, got, len(texts), want)
		}
	}
}

func TestBundleLacksWhatAPackageNeedsOnlyInABrowser(t *testing.T) {
	const papa = "-- node_modules/papaparse/index.js --\nglobalThis.start = () => URL.createObjectURL(new Blob([]))\n"
	for code, want := range map[string]bool{`import "papaparse"`: false, `import "papaparse"; new URL("a:b")`: true} {
		res, err := buildWith(t, code, papa)
		if err != nil {
			t.Fatal(code, err)
		}
		texts := res.Bundle.Texts()
		if (texts["synod/web/url.js"] != "") != want || texts["synod/web/blob.js"] != "" {
			t.Errorf("%s: got %d modules, want no Blob, and URL: %t", code, len(texts), want)
		}
	}
}

func TestBuildNamesWhatANodeLacks(t *testing.T) {
	const use = `import "@a/b"`
	const luxon = "-- node_modules/luxon/index.js --\nf(new Intl.DateTimeFormat(), n.toLocaleString())\n"
	pack := func(manifest, code string) string {
		return "-- node_modules/@a/b/package.json --\n" + manifest + "\n-- node_modules/@a/b/index.js --\n" + code +
			"\n-- node_modules/@a/b/web.js --\nconsole.log(1)\n"
	}
	decorators := `{"compilerOptions": {"emitDecoratorMetadata": %v, "paths": {"a/*": ["./*"]} /* */,},}` + "\n"
	for _, c := range []struct{ code, files, want string }{
		{`setTimeout(f)`, "", "src/main.js: uses the global setTimeout"},
		{`f(process.env.NODE_ENV)`, "", "src/main.js: uses the global process"},
		{`f(new TextDecoderStream())`, "", "uses the global TextDecoderStream"},
		{`if (typeof Buffer !== "undefined") Buffer.from("")`, "", "warnings []"},
		{`import s from "../web/a.js?browser"; f(s)`, "-- web/a.js --\nglobalThis.fetch(n.toLocaleString())\n", "warnings []"},
		{use, pack(`{}`, `process.exit()`), "package @a/b: uses the global process"},
		{use, pack(`{}`, `global.Buffer.from("")`), "package @a/b: uses the global Buffer"},
		{use, pack(`{}`, `console.log(process.env.NODE_ENV, globalThis.Buffer)`), "warnings []"},
		{`import "hono"`, "-- node_modules/hono/index.js --\naddEventListener(1)\n", "warnings []"},
		{`import "hono"; addEventListener(2)`, "-- node_modules/hono/index.js --\naddEventListener(1)\n", "[src/main.js: uses the global addEventListener"},
		{`import "hono"`, "-- node_modules/hono/index.js --\nsetTimeout(1)\n", "package hono: uses the global setTimeout"},
		{`import "luxon"`, luxon, "package luxon: uses Intl"},
		{`import "luxon"; import "synod:timezones"`, luxon, "warnings []"},
		{use, pack(`{}`, `require("querystring")`), `package @a/b needs the Node.js module "querystring"`},
		{use, pack(`{"browser": {"fs": false}}`, `require("fs")`), "warnings []"},
		{use, pack(`{"exports": {"node": "./index.js", "worker": "./web.js", "default": "./index.js"}}`, `require("fs")`), "warnings []"},
		{``, "-- tsconfig.json --\n" + fmt.Sprintf(decorators, true), "tsconfig.json: emitDecoratorMetadata has no effect"},
		{``, "-- tsconfig.json --\n{\n// \"emitDecoratorMetadata\": true\n}\n", "warnings []"},
		{``, "-- tsconfig.json --\n{\"extends\": \"./base\"}\n-- base.json --\n" + fmt.Sprintf(decorators, true), "base.json: emitDecoratorMetadata"},
		{``, "-- tsconfig.json --\n{\"extends\": [\"./a\", \"./b\"]}\n-- a.json --\n" + fmt.Sprintf(decorators, true) + "-- b.json --\n" + fmt.Sprintf(decorators, false), "warnings []"},
	} {
		res, err := buildWith(t, c.code, c.files)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint("warnings ", res.Warnings)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s with\n%s: got %s, want %s", c.code, c.files, got, c.want)
		}
	}
}

func TestRequireIsBundled(t *testing.T) {
	res, err := buildWith(t, `export const g = () => require("./b.js")`, "-- src/b.js --\nexports.b = 1\n")
	if err != nil || res.Packed {
		t.Errorf("got %v, want a bundle without require, which a node lacks", err)
	}
}
