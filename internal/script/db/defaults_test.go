package db_test

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
	"synod/internal/script/unittest"
)

func withOptions(t *testing.T, options string) *bundle.Bundle {
	t.Helper()
	return console(t, `const t = table("t", { key: ["id"], sums: { all: { by: [], of: "id" } }, `+options+` })
		export const other = job({ every: "1h" }, () => {})`)
}

func TestAddedFieldClosesNothing(t *testing.T) {
	const (
		index = `indexes: { id: { key: ["id"], unique: true } }`
		old   = `{"id":7,"status":"open","tags":[]}`
	)
	s := start(t, withOptions(t, index))
	s.eval(insert150).Expect(200)
	stored := s.eval(`ccf.kv.t.range({ limit: 150 }).map(([, value]) => ccf.bufToStr(value))`).Body()

	s.deploy(t, withOptions(t, index+`, defaults: { status: "open", tags: [] }`))
	s.eval(total).ExpectBody("11175")
	s.eval(`t.progress() ?? "none"`).ExpectBody(`"none"`)
	for _, read := range []string{
		`t.get(7)`, `t.by.id.get(7)`, `t.list().items[7]`, `JSON.parse(t.listJSON()).items[7]`, `JSON.parse(t.by.id.listJSON()).items[7]`,
		`(t.get(6).tags.push("of another row"), t.get(7))`, `t.at(ccf).get(7)`,
	} {
		s.eval(read).ExpectBody(old)
	}
	s.step("table.t").ExpectBody(ended)
	s.step("table.t").ExpectBody(notRun)
	s.eval(`ccf.kv.t.range({ limit: 150 }).map(([, value]) => ccf.bufToStr(value))`).ExpectBody(stored)
	s.eval(`t.insert(Object.freeze({ id: 200, status: null }))`).ExpectBody(`{"id":200,"status":null,"tags":[]}`)

	s.deploy(t, withOptions(t, index)) // a rollback
	s.eval(`[t.by.id.get(7), t.get(200)]`).ExpectBody(`[{"id":7},{"id":200,"status":null,"tags":[]}]`)
}

func TestIndexByAnAddedFieldIsRebuilt(t *testing.T) {
	const index = `indexes: { status: ["status"] }`
	s := start(t, withOptions(t, index))
	s.eval(insert150).Expect(200)
	s.deploy(t, withOptions(t, index+`, defaults: { status: "open" }`))
	s.eval(`[t.by.status.ready, t.sums.all.ready]`).ExpectBody("[false,true]")
	s.finishJob()
	s.eval(`t.by.status.list({ prefix: "open" }).items.length`).ExpectBody("150")
}

func TestChangedDefaultIsAMigration(t *testing.T) {
	s := start(t, withOptions(t, ""))
	s.eval(`t.insert({ id: 1 })`).Expect(200)
	s.deploy(t, withOptions(t, `defaults: { status: "open" }`))
	s.finishJob()

	s.deploy(t, withOptions(t, `defaults: { status: "draft" }`))
	for _, call := range []string{`t.get(1)`, `t.listJSON()`, `t.at(ccf).get(1)`, `t.insert({ id: 2 })`, total} {
		s.eval(`(() => { try { ` + call + ` } catch (e) { return e.message.includes("add upgrade[1]") } })()`).ExpectBody("true")
	}
	s.Get("/app/synod/jobs").ExpectBody(`{"jobs":[{"name":"table.t","due":true,"next_ms":0,"phase":"failed","percent":0},{"name":"other","due":true,"next_ms":0}]}`)
	s.step("table.t").ExpectError(500, "JobFailed")

	s.deploy(t, withOptions(t, `defaults: { status: "draft" }, version: 2, upgrade: { 1: (old) => old }`))
	s.eval(`[t.get(1).status, t.insert({ id: 2 }).status]`).ExpectBody(`["open","draft"]`)
	s.finishJob()
	s.eval(`t.list().items.map((r) => r.status)`).ExpectBody(`["open","draft"]`)
}

func TestDefaultIsAConstantOfAField(t *testing.T) {
	for defaults, want := range map[string]string{
		`{ at: Date.now }`:  "Only JSON can be stored",
		`{ "a.b": 1 }`:      "not a path",
		`{ a: undefined }`:  "is undefined",
		`{ id: 1 }`:         "A field of the key has a default",
		`() => ({ a: 1 }) `: "defaults needs an object",
	} {
		built := testkit.Must(bundle.Build(project(t, files{"src/app.js": imports + `table("t", { key: ["id"], defaults: ` + defaults + ` })` + handler})))
		_, err := unittest.Load(t.Context(), built.Bundle)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", defaults, err, want)
		}
	}
}
