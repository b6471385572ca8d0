package db_test

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/bundle"
	"synod/internal/script/db"
)

const (
	inEuros    = `indexes: { price: ["price"] }, sums: { price: { by: ["price"], of: "id" } }`
	toCents    = inEuros + `, version: 2, upgrade: { 1: (row) => ({ ...row, price: row.price * 100 }) }`
	withNotes  = inEuros + `, version: 2, upgrade: { 1: (row) => ({ ...row, note: "" }) }`
	thirtyRows = `Array.from({ length: 30 }, (_, i) => t.insert({ id: i + 1, price: i + 1 })).length`
)

// prices has a job that counts the rows by an index. onError is the body of its catch.
func prices(t *testing.T, options, onError string) *bundle.Bundle {
	t.Helper()
	return console(t, fmt.Sprintf(`import * as db from "synod:db"
		const t = table("t", { key: ["id"], %s })
		export const count = job({}, ({ cursor }) => {
			try {
				const { items, cursor: after } = Object.values(t.by)[0].list({ limit: 10, after: cursor?.after })
				const rows = (cursor?.rows ?? 0) + items.length
				ccf.kv.result.set(new ArrayBuffer(0), ccf.jsonCompatibleToBuf(rows))
				return { cursor: after && { after, rows } }
			} catch (e) { %s; throw e }
		})`, options, onError))
}

// withModuleOf returns a bundle as an earlier release would have built it.
func withModuleOf(version string, b *bundle.Bundle) *bundle.Bundle {
	release := testkit.Must(bundle.Parse(testkit.Must(os.ReadFile("testdata/release-" + version + "/bundle.json"))))
	modules := slices.Clone(b.Modules)
	modules[slices.IndexFunc(modules, func(m bundle.Module) bool { return m.Name == db.Module })].Source = release.Texts()[db.Module] +
		"export const __noteModule = () => {}"
	return &bundle.Bundle{Metadata: b.Metadata, Modules: modules}
}

func (s service) finish(job string) {
	for s.step(job).Expect(200).Body() == hasMore {
	}
}

func TestCursorBelongsToOneOrder(t *testing.T) {
	const counted = `ccf.bufToJsonCompatible(ccf.kv.result.get(new ArrayBuffer(0)))`
	for name, c := range map[string]struct {
		options, between string
		isStale          bool
	}{
		"the index moves":          {toCents, "0", true},
		"writes move all entries":  {toCents, `t.list().items.map(t.put).length`, true},
		"another index takes over": {`indexes: { id: ["id"] }, sums: { id: { by: ["id"], of: "id" } }`, "0", true},
		"other fields change":      {withNotes, "0", false},
		"only the module changes":  {inEuros, "0", false},
	} {
		for _, release := range []string{"0.6.0", "this release"} {
			t.Run(name+" since "+release, func(t *testing.T) {
				first := prices(t, inEuros, "")
				if release == "0.6.0" {
					first = withModuleOf(release, first)
				}
				s := start(t, first)
				s.eval(thirtyRows).Expect(200)
				s.step("count").ExpectBody(hasMore)
				next := map[string]string{}
				for _, list := range []string{"t", "Object.values(t.by)[0]", "Object.values(t.sums)[0]"} {
					next[list] = fmt.Sprintf(`%s.list({ after: %s }).items.length`, list, s.eval(list+`.list({ limit: 10 }).cursor`).Body())
				}

				s.deploy(t, prices(t, c.options, ""))
				s.eval(c.between).Expect(200)
				s.finish("table.t")
				for list, page := range next {
					if c.isStale && list != "t" {
						s.eval(page).ExpectError(400, "StaleCursor")
					} else {
						s.eval(page).ExpectBody("20")
					}
				}
				if c.isStale {
					s.step("count").ExpectError(500, "StaleCursor")
					s.deploy(t, prices(t, c.options, `if (e instanceof db.StaleCursor) return { more: true }`))
				}
				s.finish("count")
				s.eval(counted).ExpectBody("30")
			})
		}
	}
}

func TestRollbackTo060ReadsAllRowsAndContinuesCursors(t *testing.T) {
	s := start(t, prices(t, inEuros, ""))
	s.eval(`[t.insertMany(Array.from({ length: 30 }, (_, i) => ({ id: i, price: 7 })))]`).Expect(200)
	cursor := s.eval(`t.by.price.list({ limit: 10 }).cursor`).Body()
	s.deploy(t, withModuleOf("0.6.0", prices(t, inEuros, "")))
	s.eval(`[t.delete(29), t.by.price.list().items.length, t.sums.price.get(7)]`).ExpectBody(`[true,29,{"sum":406,"count":29}]`)
	s.eval(`t.by.price.list({ after: ` + cursor + ` }).items.length`).ExpectBody("19")
}

// To change a key, the guide copies the rows to a new table, whose indexes will have the same names.
func TestCursorIsRefusedByTheSameIndexOfAnotherTable(t *testing.T) {
	s := start(t, console(t, `const t = ["old", "copy"].map((name) => table(name, { key: ["id"], `+inEuros+` }))`))
	s.eval(`[1, 2, 3].map((id) => [t[0].insert({ id, price: id }), t[1].insert({ id, price: id * 100 })])`).Expect(200)
	for _, view := range []string{"by.price", "sums.price"} {
		s.eval(`t[1].`+view+`.list({ after: t[0].`+view+`.list({ limit: 1 }).cursor }).items.length`).ExpectError(400, "StaleCursor")
	}
}
