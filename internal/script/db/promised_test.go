package db_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"synod/app"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
)

// eachBuild runs a test with a release's own bundle, and with the same source built again. read returns the
// release's files.
func eachBuild(t *testing.T, since string, test func(t *testing.T, s service, read func(name string) []byte)) {
	t.Helper()
	promises.Stored(t)
	for _, version := range promises.Since(since) {
		release := os.DirFS("testdata/release-" + version)
		read := func(name string) []byte { return testkit.Must(fs.ReadFile(release, name)) }
		t.Run(version+" with its own bundle", func(t *testing.T) {
			test(t, start(t, testkit.Must(bundle.Parse(read("bundle.json")))), read)
		})
		t.Run(version+" built again", func(t *testing.T) {
			test(t, start(t, console(t, string(read("after.js")))), read)
		})
	}
}

// TestPromisedJobsEndWithTheRightRows continues the jobs that each release has left half done.
func TestPromisedJobsEndWithTheRightRows(t *testing.T) {
	eachBuild(t, "0.4.0", func(t *testing.T, s service, read func(string) []byte) {
		s.load(t, read("rows.json"))
		// Each price is upgraded exactly once, whether or not the job has reached its row.
		s.eval(otherPrices).ExpectBody(`[[111,7]]`)
		s.eval(`t.sums.total.get("b")`).Expect(503)
		s.eval(`t.by.id.get(109)`).Expect(503)
		s.finishJobs()
		s.wantFinishedRows()
	})
}

// notedCode returns the call by which an application's tables learn whether its code has changed.
func notedCode(b *bundle.Bundle) string {
	return regexp.MustCompile(`__noteCode\("\w+"\)`).FindString(fmt.Sprint(b.Modules))
}

// TestPromisedCheckContinues continues a table's job that has checked 100 of 111 rows, and has found a duplicate.
func TestPromisedCheckContinues(t *testing.T) {
	eachBuild(t, "0.5.0", func(t *testing.T, s service, read func(string) []byte) {
		s.load(t, read("check.json"))
		released, present := testkit.Must(bundle.Parse(read("bundle.json"))), console(t, string(read("after.js")))
		hasOtherCode := notedCode(released) != notedCode(present)
		if hasOtherCode && strings.HasSuffix(t.Name(), "built_again") { // other code never continues a check, but begins it again
			s.eval(`t.progress()`).ExpectBody(`{"phase":"check","percent":0}`)
			s.step("table.orders").ExpectBody(hasMore)
			s.step("table.orders").ExpectBody(hasMore)
		} else {
			s.eval(`t.progress()`).ExpectBody(`{"phase":"check","percent":90}`)
		}
		s.step("table.orders").ExpectBody(hasMore)
		s.eval(`t.progress().phase`).ExpectBody(`"failed"`)
		s.eval(`t.failures().items.map((f) => [f.key, f.index])`).ExpectBody(`[[["a",0],"id"],[["b",0],"id"]]`)

		s.eval(`t.delete(["b", 0])`).ExpectBody(`true`)
		s.finishJobs()
		s.eval(`[t.delete(["b", 1]), t.insert({ shop: "b", id: 111, price: 7 })]`).Expect(200)
		s.wantFinishedRows()
	})
}

// TestPromisedCursorsContinue: callers keep the cursor of a page while the application or its nodes are upgraded.
func TestPromisedCursorsContinue(t *testing.T) {
	eachBuild(t, "0.5.0", func(t *testing.T, s service, read func(string) []byte) {
		// The release has ended the job itself, before it made the cursors.
		s.deploy(t, testkit.Must(bundle.Parse(read("bundle.json"))))
		s.load(t, read("rows.json"))
		s.finishJobs()
		if strings.HasSuffix(t.Name(), "built_again") {
			s.deploy(t, console(t, string(read("after.js"))))
			s.finish("table.orders")
		}
		var cursors map[string]json.RawMessage
		testkit.NoError(t, json.Unmarshal(read("cursors.json"), &cursors))
		for name, next := range map[string]struct{ page, want string }{
			"rows":    {`t.list({ after: %s, limit: 2 }).items.map((r) => r.id)`, `[108,3]`},
			"reverse": {`t.list({ after: %s, prefix: ["b"], reverse: true, limit: 2 }).items.map((r) => r.id)`, `[107,105]`},
			"index":   {`t.by.shop.list({ after: %s, prefix: ["b"], limit: 2 }).items.map((r) => r.id)`, `[9,11]`},
			"unique":  {`t.by.id.list({ after: %s }).items.map((r) => r.id)`, `[109,111]`},
			"sums":    {`t.sums.total.list({ after: %s }).items.map((g) => g.sum)`, `[302407]`},
		} {
			s.eval(fmt.Sprintf(next.page, cursors[name])).ExpectBody(next.want)
		}
	})
}

// otherPrices lists the rows whose price is not the upgraded one.
const otherPrices = `t.list().items.filter((r) => r.price !== r.id * 100).map((r) => [r.id, r.price])`

// load writes the maps that a release has stored.
func (s service) load(t *testing.T, stored []byte) {
	t.Helper()
	var rows []struct {
		Map        string
		Key, Value []byte
	}
	testkit.NoError(t, json.Unmarshal(stored, &rows))
	s.Write(func(tx app.Tx) {
		for _, row := range rows {
			tx.Put(row.Map, row.Key, row.Value)
		}
	})
}

func (s service) finishJobs() {
	const stepsMax = 20
	for range stepsMax {
		s.step("table.orders").Expect(200)
	}
	s.step("table.orders").ExpectBody(notRun)
	s.step("once").ExpectBody(notRun)
	s.step("billing").ExpectBody(ended)
}

func (s service) wantFinishedRows() {
	s.eval(otherPrices).ExpectBody(`[[111,7]]`)
	s.eval(`t.list({ prefix: ["a"] }).items.filter((r) => r.bills === 1).length`).ExpectBody(`55`)
	s.eval(`[t.size, t.by.id.list().items.length, t.by.shop.list().items.length]`).ExpectBody(`[110,110,110]`)
	s.eval(`t.sums.total.list().items.map((g) => [g.count, g.sum])`).ExpectBody(`[[55,297000],[55,302407]]`)
	s.eval(`t.insert({ shop: "c", id: 109, price: 1 })`).Expect(409)
}
