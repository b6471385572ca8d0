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
	s.eval(total).ExpectError(503, "NotReady")
	s.eval(`t.by.id.ready`).ExpectBody("true")
	s.step("table.t").ExpectBody(hasMore)

	s.deploy(t, withRate(t, "3")) // while the job is half done
	s.finishJob()
	s.eval(total).ExpectBody("450")

	s.deploy(t, withRate(t, "id === 70 ? 4 : 3")) // outside the sample
	s.finishJob()
	s.eval(total).ExpectBody("451")
}

func TestDeploymentOnlySamplesALargeTable(t *testing.T) {
	large := func(rate string) *bundle.Bundle {
		return patched(t, withRate(t, rate), "SMALL_TABLE_ROWS = 1e4", "SMALL_TABLE_ROWS = 149")
	}
	s := start(t, large("1"))
	s.eval(insert150).Expect(200)

	s.deploy(t, large("Math.abs(1)"))
	s.eval(total).ExpectBody("150")
	s.step("table.t").ExpectBody(ended) // all rows would take two steps
	s.step("table.t").ExpectBody(notRun)

	s.deploy(t, large("2"))
	s.eval(`t.put({ id: 0 })`).Expect(200)
	s.eval(total).ExpectError(503, "NotReady")
	s.step("table.t").ExpectBody(hasMore)
	s.deploy(t, large("id < 4 ? 2 : 1")) // the sample agrees, but not the rows behind the job
	s.finishJob()
	s.eval(total).ExpectBody("154")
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
	s.step("table.t").ExpectError(500, "JobFailed")
	s.eval(`t.sums.first.list()`).ExpectError(503, "NotReady")

	s.deploy(t, declare("all", "r.n"))
	s.finishJob()
	s.eval(total).ExpectBody("5")
}
