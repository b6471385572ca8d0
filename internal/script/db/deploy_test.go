package db_test

import (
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
	s.eval(`t.by.id.ready`).ExpectBody("true")

	s.deploy(t, withRate(t, "3")) // while the job is half done
	s.finishJob()
	s.eval(total).ExpectBody("450")

	s.deploy(t, withRate(t, "id === 70 ? 4 : 3"))
	s.finishJob()
	s.eval(total).ExpectBody("451")

	s.deploy(t, withRate(t, "id === 9 ? 5 : 3"))
	s.eval(`t.put({ id: 9 })`).Expect(200) // a write sees the difference too
	s.eval(total).ExpectError(503, "NotReady")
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
	for _, call := range []string{`t.get([121])`, `t.has([121])`, `t.put({ id: 120 })`, `t.delete([121])`, `t.list({ from: [120] })`} {
		s.eval(call).ExpectError(503, "NotReady")
	}

	s.deploy(t, withKey("id + 0")) // the same keys need no job
	s.eval(`[t.get([121]).id, t.has([200]), t.insert({ id: 200 }).id, t.list({ from: [149] }).items.length]`).ExpectBody("[121,false,200,2]")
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
