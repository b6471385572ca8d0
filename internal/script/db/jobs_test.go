package db_test

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestJobsAreListedWithoutComputedNames(t *testing.T) {
	s := start(t, build(t, "testdata/app"))
	s.Get("/app/monthly").ExpectBody(`{"items":[]}`) // ready without any write
	s.step("expire").ExpectBody(ended)
	s.Advance(time.Second)
	s.Get("/app/synod/jobs").ExpectBody(`{"jobs":[{"name":"table.invoices","due":false},{"name":"public-table.notes","due":false},` +
		`{"name":"table-3","due":false},{"name":"expire","due":false,"next_ms":59000},{"name":"scripted","due":true,"next_ms":0}]}`)
	for _, name := range []string{"table.secret", "add", "__proto__"} {
		s.step(name).Expect(404)
	}
}

func TestJobRunsOnlyWhenDue(t *testing.T) {
	s := start(t, build(t, "testdata/app"))
	s.step("expire").ExpectBody(ended)
	s.Advance(59 * time.Second)
	s.step("expire").ExpectBody(notRun)
	s.Advance(time.Second)
	s.step("expire").ExpectBody(ended)

	now := s.Now()
	s.Advance(1000 * time.Hour)
	s.step("expire").ExpectBody(ended)
	s.SetClock(now)
	s.step("expire").ExpectBody(ended)
	s.SetClock(now.Add(-time.Second)) // the clock of a new primary
	s.step("expire").ExpectBody(notRun)
}

func TestJobWaitsForItsIndex(t *testing.T) {
	s := start(t, console(t, `const t = table("t", { key: (r) => r.id })`))
	s.eval(`t.put({ id: 1 })`).Expect(200)
	s.deploy(t, console(t, `const t = table("t", { key: (r) => r.id, indexes: { id: (r) => r.id } })
		export const work = job({}, () => { t.insert({ id: 2 }); t.by.id.list() })`))
	s.step("work").ExpectBody(notRun)
	s.step("table.t").ExpectBody(ended)
	s.step("work").ExpectBody(ended)
}

func TestLogHasTheTypeAndTheUsersLine(t *testing.T) {
	for step, want := range map[string]string{
		`throw new RangeError("Secret")`:       "RangeError at src/app.js:3",
		`t.insert({ id: "Secret", tags: [] })`: "Conflict at src/app.js:3",
		`t.put({ id: 1, tags: [[null]] })`:     "Invalid at src/app.js:3",
		`t.list({ Secret: 1 })`:                "TypeError at src/app.js:3",
		`throw "Secret"`:                       "Error at synod/db.js",
	} {
		s := start(t, console(t, `const t = table("t", { key: (r) => r.id, indexes: { tag: { keys: (r) => r.tags } } })
			export const work = job({}, async () => { ccf.rpc.setApplyWrites(true); t.put({ id: "Secret" }); await 0
			`+step+`
			})`))
		body := s.step("work").ExpectError(500, "JobFailed").Body()
		log := s.log.String()
		if !strings.Contains(log, ": "+want) || strings.Contains(log+body, "Secret") {
			t.Errorf("%s: got %s and the log\n%swant %q, and nothing private", step, body, log, want)
		}
		s.eval(`t.size`).ExpectBody("0")
	}
}

func TestJobsAreReachedBesideAnyTemplate(t *testing.T) {
	s := start(t, build(t, project(t, files{
		"app.json":   manifest("/{a}/{b}/{c}"),
		"src/app.js": imports + `export const f = () => ({ body: "mine" }), work = job({}, () => {})`,
	})))
	s.step("work").ExpectBody(ended)
	s.Post("/app/x/y/z", nil).ExpectBody("mine")
}

func TestDeploymentsAndRollbacks(t *testing.T) {
	const common = `const t = table("t", { key: (r) => r.id, `
	first := console(t, common+`sums: { all: { by: () => [], of: (r) => r.n } } })`)
	indexed := console(t, common+`sums: { all: { by: () => [], of: (r) => r.n } }, indexes: { n: (r) => r.n } })`)
	second := console(t, common+`sums: { all: { by: () => [], of: (r) => r.m } }, version: 2, upgrade: { 1: (r) => ({ id: r.id, m: r.n }) } })`)
	s := start(t, first)
	written := s.eval(`Array.from({ length: 150 }, (_, id) => t.insert({ id, n: 1 })).length`).TxID()

	s.deploy(t, indexed)
	s.eval(`t.by.n.list()`).ExpectError(503, "NotReady").ExpectHeader("retry-after", "1")
	s.step("table.t").ExpectBody(hasMore)
	s.step("table.t").ExpectBody(hasMore)
	s.eval(`t.sums.all.get([]).sum`).ExpectBody("150")

	s.deploy(t, first)
	s.eval(`t.put({ id: 0, n: 2 })`).Expect(200) // behind the job's place
	s.deploy(t, indexed)
	s.finishJob()
	s.eval(`t.by.n.list({ prefix: 2 })`).ExpectBody(`{"items":[{"id":0,"n":2}]}`)

	s.deploy(t, second)
	s.step("table.t").ExpectBody(hasMore)
	s.step("table.t").ExpectBody(hasMore)
	s.eval(`[t.sums.all.get([]).sum, t.get(149).m, t.writtenAt(1)]`).ExpectBody(fmt.Sprintf("[151,1,%d]", written.SeqNo))

	s.deploy(t, first)
	for _, expression := range []string{`t.get(1)`, `t.put({ id: 1, n: 1 })`, `t.delete(1)`, `t.sums.all.list()`} {
		s.eval(expression).ExpectError(500, "NewerRow")
	}
	s.step("table.t").ExpectBody(hasMore)
	s.step("table.t").ExpectBody(hasMore)
	s.step("table.t").ExpectError(500, "JobFailed")
}
