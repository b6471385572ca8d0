package db_test

import (
	"maps"
	"strconv"
	"strings"
	"testing"

	"synod/internal/script/bundle"
)

// withRate returns a table whose declaration has the same text for each rate.
func withRate(t *testing.T, rate string) *bundle.Bundle {
	t.Helper()
	return console(t, `const rate = (id) => `+rate+`
		const t = table("t", { key: (r) => r.id, indexes: { id: (r) => r.id }, sums: { all: { by: () => [], of: (r) => rate(r.id) } } })`)
}

const (
	insert150 = `Array.from({ length: 150 }, (_, id) => t.insert({ id })).length`
	total     = `t.sums.all.get([]).sum`
)

func (s service) finishJob() {
	for more := true; more; {
		more = s.step("table.t").Expect(200).Body() == hasMore
	}
}

func TestChangedHelperRebuildsItsSum(t *testing.T) {
	s := start(t, withRate(t, "1"))
	s.eval(insert150).Expect(200)

	s.deploy(t, withRate(t, "2"))
	s.eval(total).ExpectError(503, "NotReady") // before the job has run
	s.step("table.t").ExpectBody(hasMore)
	s.eval(total).ExpectError(503, "NotReady")
	s.step("table.t").ExpectBody(hasMore)
	s.eval(`[t.by.id.ready, t.sums.all.ready]`).ExpectBody("[true,false]") // the index needs no rewrite

	s.deploy(t, withRate(t, "3")) // while the job is half done
	s.finishJob()
	s.eval(total).ExpectBody("450")

	s.deploy(t, withRate(t, "id === 70 ? 4 : 3"))
	s.finishJob()
	s.eval(total).ExpectBody("451")
}

func TestChangedConstantGivesNoWrongSumAndNoDuplicate(t *testing.T) {
	withConstants := func(usd, normal string) *bundle.Bundle {
		return console(t, `const RATES = { EUR: 1, USD: `+usd+` }, normal = (code) => `+normal+`
			const t = table("t", { key: ["id"], indexes: { code: { key: (o) => [normal(o.code)], unique: true }, currency: ["currency"] },
				sums: { all: { by: [], of: (o) => o.cents * RATES[o.currency] } } })`)
	}
	const third = `t.insert({ id: 3, code: "b", cents: 0, currency: "EUR" })`
	s := start(t, withConstants("2", "code"))
	s.eval(`[{ id: 1, code: "a", cents: 100, currency: "EUR" }, { id: 2, code: "B", cents: 100, currency: "USD" }].map(t.insert)`).Expect(200)

	s.deploy(t, withConstants("3", "code.toLowerCase()"))
	for _, call := range []string{total, third, `t.by.code.get("b")`} {
		s.eval(call).ExpectError(503, "NotReady")
	}
	s.eval(`t.by.currency.list().items.length`).ExpectBody("2")
	s.finishJob()
	s.eval(total).ExpectBody("400")
	s.eval(third).ExpectError(409, "Conflict")
}

func TestFunctionServesWhileItsModuleAndImportsAreUnchanged(t *testing.T) {
	const (
		rates  = `export const rate = (id) => 1`
		helper = `import { table } from "synod:db"; export const summed = (of) => table("t", { key: ["id"], sums: { all: { by: [], of } } })`
		own    = `import { summed } from "./helper"; import { rate } from "./rates"; const extra = 0
			export const t = summed((r) => rate(r.id) + extra)`
		entry = imports + `import { t } from "./own";` + evaluator
	)
	for name, c := range map[string]struct {
		both, second files
		serves       bool
	}{
		"the importer changes":      {nil, files{"src/app.js": entry + "\nexport const r = 1, extra = 2, of = 3"}, true},
		"only line ends change":     {nil, files{"src/app.js": entry + ";0", "src/own.js": strings.ReplaceAll(own, "\n", "\r\n")}, true},
		"the module changes":        {nil, files{"src/own.js": strings.Replace(own, "extra = 0", "extra = 0 * 1", 1)}, false},
		"an import changes":         {nil, files{"src/rates.js": `export const rate = (id) => (id === 70 ? 2 : 1)`}, false},
		"imported data changes":     {files{"src/rates.js": `import all from "./r.json"; export const rate = (id) => all[id] ?? 1`, "src/r.json": "{}"}, files{"src/r.json": `{"70":2}`}, false},
		"an await hides the module": {files{"src/rates.js": rates + "; await 0"}, files{"src/app.js": entry + "\nexport const r = 1"}, false},
		"a text looks like a file":  {files{"src/rates.js": rates + "; globalThis.text = `\n// src/own.js\n`"}, files{"src/app.js": entry + "\nexport const r = 1"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			texts := files{"src/rates.js": rates, "src/helper.js": helper, "src/own.js": own, "src/app.js": entry}
			maps.Copy(texts, c.both)
			s := start(t, build(t, project(t, texts)))
			s.eval(insert150).Expect(200)
			maps.Copy(texts, c.second)
			s.deploy(t, build(t, project(t, texts)))
			s.eval(`t.sums.all.ready`).ExpectBody(strconv.FormatBool(c.serves))
			s.eval(`globalThis.text?.includes("noteModule") ?? false`).ExpectBody("false")
		})
	}
}

func TestChangedHelperOfAKeyIsNoticed(t *testing.T) {
	withKey := func(key string) *bundle.Bundle {
		return console(t, `const slot = (id) => `+key+`
			const t = table("t", { key: (r) => [slot(r.id)] })`)
	}
	s := start(t, withKey("id"))
	s.eval(insert150).Expect(200)

	s.deploy(t, withKey("id + 1000"))
	for _, call := range []string{`t.get([1005])`, `t.insert({ id: 5 })`, `t.list({ from: [1000] })`} {
		s.eval(call).ExpectError(503, "NotReady")
	}

	s.deploy(t, withKey("id < 100 ? id : id + 1"))
	for _, call := range []string{`t.get([121])`, `t.has([121])`, `t.put({ id: 120 })`, `t.delete([121])`, `t.list({ from: [120] })`, `t.get([150])`, `t.insert({ id: 149 })`} {
		s.eval(call).ExpectError(503, "NotReady")
	}

	s.deploy(t, withKey("id + 0"))
	s.eval(`t.get([121]).id`).ExpectBody("121")
	s.finishJob()
	s.eval(`[t.get([121]).id, t.has([200]), t.insert({ id: 200 }).id, t.list({ from: [149] }).items.length]`).ExpectBody("[121,false,200,2]")
}

func TestKeyThatOnlyReadsFieldsServesAfterOtherChanges(t *testing.T) {
	const declaration = "const t = table('t', { textKey: (r) => `${r.id}/`, indexes: { id: ['id'] } })"
	s := start(t, console(t, declaration))
	s.eval(insert150).Expect(200)
	s.deploy(t, console(t, declaration+"; export const other = 1"))
	s.eval(`[t.has("200/"), t.insert({ id: 200 }).id, t.list().items.length]`).ExpectBody("[false,200,151]")
}

func TestFieldsNeedNoJobAfterOtherChanges(t *testing.T) {
	declare := func(version, factor, other string) *bundle.Bundle {
		return console(t, `const t = table("t", { key: ["id"], sums: { all: { by: [], of: "id" } }, version: `+version+`,
			upgrade: `+version+` > 1 ? { 1: (r) => ({ ...r, n: `+factor+` }) } : {} }); export const other = `+other)
	}
	s := start(t, declare("1", "0", "1"))
	s.eval(insert150).Expect(200)
	s.deploy(t, declare("1", "0", "2"))
	s.step("table.t").ExpectBody(notRun)
	s.eval(total).ExpectBody("11175")

	s.deploy(t, declare("2", "1", "2"))
	s.eval(total).ExpectError(503, "NotReady")
	s.step("table.t").ExpectBody(hasMore)
	s.Get("/app/synod/jobs").ExpectBody(`{"jobs":[{"name":"table.t","due":true,"next_ms":0,"phase":"check","percent":66}]}`)
	s.step("table.t").ExpectBody(hasMore)
	s.eval(total).ExpectBody("11175") // the check has found no difference, so the sum does not wait for the rewrite
	listed := s.Get("/app/synod/jobs").Body()
	if !strings.Contains(listed, `"serves":true`) {
		t.Errorf("got %s, want a migration whose table serves", listed)
	}

	s.deploy(t, declare("2", "2", "2")) // another upgrade, while rows wait for it
	s.eval(total).ExpectError(503, "NotReady")
}

func TestRowOfOtherCodeIsNotCountedTwice(t *testing.T) {
	declare := func(name, amount string) *bundle.Bundle {
		return console(t, `const t = table("t", { textKey: (r) => r.id,
			indexes: { `+name+`: (r) => r.owner }, sums: { `+name+`: { by: () => [], of: (r) => `+amount+` } } })`)
	}
	s := start(t, declare("first", "r.n"))
	s.eval(`t.put({ id: "a", owner: "ann", n: 1 })`).Expect(200)
	s.eval(`ccf.kv.t.set(ccf.strToBuf("a"), ccf.jsonCompatibleToBuf({ id: "a", owner: "bob", n: 5 })).size`).Expect(200)
	for _, expression := range []string{`t.by.first.list({ prefix: "ann" })`, `t.put(t.get("a"))`, `t.delete("a")`} {
		s.eval(expression).Expect(500)
	}

	s.deploy(t, declare("first", "+r.n"))
	s.step("table.t").ExpectBody(hasMore)
	s.step("table.t").ExpectError(500, "JobFailed")
	s.eval(`t.sums.first.list()`).ExpectError(503, "NotReady")

	s.deploy(t, declare("all", "r.n"))
	s.finishJob()
	s.eval(total).ExpectBody("5")
}
