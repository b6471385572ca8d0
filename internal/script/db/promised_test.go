package db_test

import (
	"encoding/json"
	"io/fs"
	"os"
	"testing"

	"synod/app"
	"synod/internal/lab/promises"
	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
)

func TestPromisedExportsRemain(t *testing.T) {
	s := start(t, console(t, `import * as t from "synod:db"`))
	var offered map[string]string
	s.eval(`Object.fromEntries(Object.keys(t).filter((name) => name[0] !== "_").map((name) => [name, typeof t[name]]))`).JSON(&offered)
	promises.Keep(t, "testdata/promised-exports.txt", offered)
}

// TestPromisedJobsEndWithTheRightRows continues the jobs that each release has left half done.
func TestPromisedJobsEndWithTheRightRows(t *testing.T) {
	promises.Stored(t)
	for _, version := range promises.Since("0.4.0") {
		release := os.DirFS("testdata/release-" + version)
		read := func(name string) []byte { return testkit.Must(fs.ReadFile(release, name)) }
		t.Run(version+" with its own bundle", func(t *testing.T) {
			finishJobs(t, testkit.Must(bundle.Parse(read("bundle.json"))), read("rows.json"))
		})
		t.Run(version+" built again", func(t *testing.T) {
			finishJobs(t, console(t, string(read("after.js"))), read("rows.json"))
		})
	}
}

func finishJobs(t *testing.T, code *bundle.Bundle, stored []byte) {
	t.Helper()
	var rows []struct {
		Map        string
		Key, Value []byte
	}
	testkit.NoError(t, json.Unmarshal(stored, &rows))
	s := start(t, code)
	s.Write(func(tx app.Tx) {
		for _, row := range rows {
			tx.Put(row.Map, row.Key, row.Value)
		}
	})

	// Each price is upgraded exactly once, whether or not the job has reached its row.
	const otherPrices = `t.list().items.filter((r) => r.price !== r.id * 100).map((r) => [r.id, r.price])`
	s.eval(otherPrices).ExpectBody(`[[111,7]]`)
	s.eval(`t.sums.total.get("b")`).Expect(503)
	s.eval(`t.by.id.get(109)`).Expect(503)

	const stepsMax = 20
	for range stepsMax {
		s.step("table.orders").Expect(200)
	}
	s.step("table.orders").ExpectBody(notRun)
	s.step("once").ExpectBody(notRun)
	s.step("billing").ExpectBody(ended)

	s.eval(otherPrices).ExpectBody(`[[111,7]]`)
	s.eval(`t.list({ prefix: ["a"] }).items.filter((r) => r.bills === 1).length`).ExpectBody(`55`)
	s.eval(`[t.size, t.by.id.list().items.length, t.by.shop.list().items.length]`).ExpectBody(`[110,110,110]`)
	s.eval(`t.sums.total.list().items.map((g) => [g.count, g.sum])`).ExpectBody(`[[55,297000],[55,302407]]`)
	s.eval(`t.insert({ shop: "c", id: 109, price: 1 })`).Expect(409)
}
