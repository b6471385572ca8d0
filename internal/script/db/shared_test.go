package db_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"synod/internal/lab/testkit/tier"
	"synod/internal/script/unittest"
)

// A sharing has the code of the module of a table whose sum uses rate(), and that of a module which imports it.
type sharing struct {
	own, importer string
	more          files
}

// project replaces RATE in all files.
func (c sharing) project(t *testing.T, rate string) string {
	t.Helper()
	texts := files{
		"node_modules/lib/index.js": `let n = 1; export const set = (v) => { n = v }, get = () => n, object = () => (row) => row`,
		"src/own.ts": `import { table } from "synod:db"; import { object } from "lib"
			export const Row = object()
			` + c.own + `
			export const t = table("t", {
				key: ["id"],
				schema: Row,
				sums: { all: { by: [], of: (r) => r.id * rate() } },
			})`,
		"src/app.js": imports + `import { t } from "./own"; ` + c.importer + evaluator,
	}
	maps.Copy(texts, c.more)
	for name, text := range texts {
		texts[name] = strings.ReplaceAll(text, "RATE", rate)
	}
	return project(t, texts)
}

// sumAfter inserts two rows with the rate 1, and deploys the rate 2.
func (c sharing) sumAfter(t *testing.T) service {
	t.Helper()
	s := start(t, build(t, c.project(t, "1")))
	// The first row adds nothing, because a table tries that one after each deployment.
	s.eval(`[0, 1].map((id) => t.insert({ id })).length`).Expect(200)
	s.deploy(t, build(t, c.project(t, "2")))
	return s
}

const sharedObject = `export const rates = { all: 1 }; const rate = () => rates.all`

func TestImporterThatMayChangeAFunctionClosesItsSum(t *testing.T) {
	tier.Check(t)
	for name, c := range map[string]sharing{
		"an alias":          {sharedObject, `import { rates } from "./own"; const same = rates; same.all = RATE`, nil},
		"a namespace":       {sharedObject, `import * as own from "./own"; Reflect.set(own.rates, "all", RATE)`, nil},
		"a getter":          {`const rates = { all: 1 }; export const all = () => rates; const rate = () => rates.all`, `import { all } from "./own"; all().all = RATE`, nil},
		"a closure":         {`export const [rate, set] = ((n) => [() => n, (v) => { n = v }])(1)`, `import { set } from "./own"; set(RATE)`, nil},
		"a called function": {`export const rate = function () { let n; return (v) => (n ??= v) }()`, `import { rate } from "./own"; rate(RATE)`, nil},
		"a class":           {`export default class C { static n = 1; static set(n) { this.n = n } }; const rate = () => C.n`, `import C from "./own"; C.set(RATE)`, nil},
		"a function":        {`export function g() {}; const rate = () => g.n`, `import { g } from "./own"; Reflect.set(g, "n", RATE)`, nil},
		"a nested var":      {`{ var a = 0, rates = { all: 1 } } export const all = () => rates; const rate = () => rates.all`, `import { all } from "./own"; all().all = RATE`, nil},
		"a shallow freeze":  {`export const rates = Object.freeze({ a: { n: 1 } }); const rate = () => rates.a.n`, `import { rates } from "./own"; Reflect.set(rates.a, "n", RATE)`, nil},
		"a hook": {
			`const hooks = {}; export const later = { n: 1 }; hooks.n = () => later.n; const rate = () => hooks.n()`,
			`import { later } from "./own"; later.n = RATE`, nil,
		},
		"a package":  {`import { get } from "lib"; const rate = () => get()`, `import { set } from "lib"; set(RATE)`, nil},
		"a global":   {`const rate = () => given`, `globalThis.given = RATE`, nil},
		"a built-in": {`const rate = () => Math.given`, `Math.given = RATE`, nil},
		"a polyfill": {`const rate = () => "".given`, `import "fill"`, files{"node_modules/fill/index.js": `String.prototype.given = RATE`}},
		"a sibling, through export *": {`import { rates } from "./rates"; const rate = () => rates.all`, `import "./sibling"`, files{
			"src/rates.js":   `export const rates = { all: 1 }`,
			"src/index.js":   `export * from "./renamed"`,
			"src/renamed.js": `export { rates as prices } from "./rates"`,
			"src/sibling.js": `import { prices } from "./index"; Reflect.set(prices, "all", RATE)`,
		}},
		"CommonJS": {
			`import { rates } from "./rates"; const rate = () => rates.all`, `import { rates } from "./rates"; Reflect.set(rates, "all", RATE)`,
			files{"src/rates.js": `exports.rates = { all: 1 }`},
		},
		"JSON": {`import rates from "./r.json"; const rate = () => rates.all`, `import rates from "./r.json"; rates.all = RATE`, files{"src/r.json": `{"all":1}`}},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.sumAfter(t)
			s.eval(total).ExpectError(503, "NotReady")
			s.finishJob()
			s.eval(total).ExpectBody("2")
		})
	}
}

func TestImporterThatChangesAFunctionIsRefused(t *testing.T) {
	for want, c := range map[string]sharing{
		"rates of src/own.ts":  {sharedObject, `import { rates } from "./own"; rates.all = RATE`, nil},
		"factor of src/own.ts": {`let factor = 1; export function set(n) { factor = n }; const rate = () => factor`, `import { set } from "./own"; export const g = () => set(RATE)`, nil},
		"all of src/rates.js":  {`import { all } from "./rates"; const rate = () => all.size`, `import { all } from "./rates"; all.add(RATE)`, files{"src/rates.js": `export const all = new Set()`}},
	} {
		_, err := unittest.Load(t.Context(), build(t, c.project(t, "1")))
		if !strings.Contains(fmt.Sprint(err), "src/app.js changes "+want) {
			t.Errorf("got %v, want a refusal that names %s", err, want)
		}
	}
}

func TestUnrelatedHandlerLeavesASumOpen(t *testing.T) {
	tier.Check(t)
	const other = `; export const g = () => ({ rates: RATE, all: "rate" })`
	for name, c := range map[string]sharing{
		"an object that is not imported": {sharedObject, other, nil},
		"the schema and its package":     {sharedObject, `import { Row } from "./own"; import { object } from "lib"; export const h = () => [Row(1), object()]` + other, nil},
		"a primitive":                    {`export const DAY = 24 * 60 / 1440, NAME = "a/b"; const rate = () => NAME && DAY`, `import { DAY, NAME } from "./own"; export const h = () => NAME + DAY` + other, nil},
		"a frozen object":                {`export const rates = Object.freeze({ all: 1 }); const rate = () => rates.all`, `import { rates } from "./own"; export const h = () => rates` + other, nil},
		"a function without state":       {`const ONE = 1; export function rate(): number { return Math.round(ONE) }`, `import { rate } from "./own"; export const h = () => rate()` + other, nil},
		"a key function": {
			`const rate = () => 1; export const keyOf = (r) => [r.id]; export const u = table("u", { key: keyOf })`,
			`import { keyOf, u } from "./own"; export const h = () => u.get(keyOf({ id: 1 }))` + other, nil,
		},
		"a cache":     {`let cached; const rate = () => (cached ??= 1)`, other, nil},
		"other state": {sharedObject + `; export const seen = []`, `import { seen } from "./own"; seen.push(1)` + other, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c.sumAfter(t).eval(total).ExpectBody("1")
		})
	}
}

func TestSharedSchemaLeavesASumOpenHoweverItIsWritten(t *testing.T) {
	tier.Check(t)
	const rest = `key: ["id"], sums: { all: { by: [], of: (r) => r.id } }`
	for name, arguments := range map[string]string{
		"shorthand":           `"t", {` + "\nschema,\n" + rest + "\n}",
		"shorthand in a line": `"t", { schema, ` + rest + " }",
		"a method":            `"t", {` + "\nschema(row) { return schema(row) },\n" + rest + "\n}",
		"a constant as name":  `NAME, {` + "\nschema: object(),\n" + rest + "\n}",
	} {
		t.Run(name, func(t *testing.T) {
			own := `import { table } from "synod:db"; import { object } from "lib"
				export const NAME = "t", schema = object(), t = table(` + arguments + `)`
			c := sharing{importer: `import { object } from "lib"; export const g = () => [object(), RATE]`, more: files{"src/own.ts": own}}
			c.sumAfter(t).eval(total).ExpectBody("1")
		})
	}
}

func TestFunctionThatReadsATableIsRefused(t *testing.T) {
	s := start(t, console(t, `const rates = table("rates", { key: ["id"], sums: { all: { by: [], of: "id" } } }), plain = table("plain", { textKey: (r) => r.id })
		const reads = [() => rates.get(1), () => plain.list(), () => rates.size, () => rates.sums.all.get([]), () => 0]
		const t = table("t", { key: ["id"], sums: { all: { by: [], of: (r) => (reads[r.id](), 1) } } })`))
	for id := range 4 {
		s.eval(fmt.Sprintf(`(() => { try { t.insert({ id: %d }) } catch (e) { return [e.message.includes("uses a table"), t.size] } })()`, id)).ExpectBody("[true,0]")
	}
	s.eval(`t.insert({ id: 4 })`).Expect(200)
}

func TestFunctionThatReadsTheClockOrRandomnessOrTheStoreIsRefused(t *testing.T) {
	s := start(t, console(t, `const rates = ccf.kv.rates, key = new ArrayBuffer(1)
		const reads = [Date.now, () => new Date(), Math.random, () => ccf.crypto.generateAesKey(128), () => rates.get(key), () => ccf.kv.rates.size,
			() => [new Date(0).toISOString(), Date.parse("2026-01-01"), ccf.crypto.digest("SHA-256", key), console.log("row")]]
		const idOf = (r) => (reads[r.id](), r.id)
		const t = { sum: table("sum", { key: ["id"], sums: { all: { by: [], of: idOf } } }), keyed: table("keyed", { key: (r) => [idOf(r)] }),
			index: table("index", { key: ["id"], indexes: { all: (r) => [idOf(r)] } }) }`))
	for _, table := range []string{"t.sum", "t.keyed", "t.index"} {
		for _, write := range []string{"insert({ id: %d })", "putMany([{ id: %d }])"} {
			for id := range 6 {
				s.eval(fmt.Sprintf(`(() => { try { %[2]s.%[1]s } catch (e) { return [e.message.includes("reads the clock"), %[2]s.size] } })()`,
					fmt.Sprintf(write, id), table)).ExpectBody("[true,0]")
			}
		}
		s.eval(table + `.insert({ id: 6 })`).Expect(200)
	}
}
