package db_test

import (
	"strings"
	"testing"
)

const withAllViews = `{ key: ["id"], indexes: { code: { key: ["code"], unique: true }, shop: ["shop", "open"], path: ["tags.0"] },
	sums: { total: { by: ["shop"], of: "n" }, all: { by: [], of: "n" } } }`

// storedMaps is the expression for all that a table has stored.
func storedMaps(table string) string {
	return `["", "#by.code", "#by.shop", "#by.path", "#sums.total", "#sums.all"].map((map) =>
		ccf.kv["` + table + `" + map].range({ limit: 1000 }).map((entry) => entry.map((b) => new Uint8Array(b).toHex())))`
}

func TestManyRowsAreStoredAsSingleOnesOf060(t *testing.T) {
	const rows = `Array.from({ length: 400 }, (_, i) => ({ id: i % 130, code: i % 3 ? "c\0" + i : undefined, n: i % 7 ? i : -0,
		shop: [null, "ä", -0, 2.5, "s" + i][i % 5], open: i % 2 === 0, tags: i % 4 ? [i] : [] }))`
	b := console(t, `const t = table("t", `+withAllViews+`)`)
	released, s := start(t, withModuleOf("0.6.0", b)), start(t, b)
	released.eval(rows + `.map(t.put)`).Expect(200)
	s.eval(`[t.putMany(` + rows + `)]`).Expect(200)
	s.eval(storedMaps("t")).ExpectBody(released.eval(storedMaps("t")).Body())
}

func TestManyRowsAreWrittenTogetherOrNotAtAll(t *testing.T) {
	s := start(t, console(t, `const t = table("t", `+withAllViews+`)`))
	s.eval(`t.insert({ id: 0, code: "a", n: 1 })`).Expect(200)
	before := s.eval(storedMaps("t")).Body()
	for second, want := range map[string]string{
		`{ id: 1, n: 1 }`:            "A row with this key exists",
		`{ id: 2, code: "b", n: 1 }`: "Another row has the same key",
		`{ id: 2, n: 2 ** 52 }`:      "A part of a sum",
		`{ id: 2, n: 1, x: NaN }`:    "Only JSON",
	} {
		got := s.eval(`{ toJSON() { try { t.insertMany([{ id: 1, code: "b", n: 1 }, ` + second + `]) } catch (e) { return e.message } } }`).Body()
		if !strings.HasPrefix(got, `"Row 2 of 2: `+want) {
			t.Errorf("%s: got %s, want the row's number and %q", second, got, want)
		}
		s.eval(storedMaps("t")).ExpectBody(before)
	}
}

func TestListJSONIsTheJSONOfList(t *testing.T) {
	s := start(t, console(t, `const t = table("t", { textKey: (r) => r.id })`))
	s.eval(`[ccf.kv.t.set(ccf.strToBuf("a"), ccf.strToBuf('{ "id": "a", "n": 1.0 }')), t.put({ id: "b", n: 2, text: '"\ud800</' })]`).Expect(200)
	for _, options := range []string{"", `indexes: { n: ["n"] }`, `indexes: { n: (r) => r.n }`, `indexes: { n: ["n"] }, version: 2, upgrade: { 1: (r) => ({ ...r, n: -r.n }) }`} {
		s.deploy(t, console(t, `const t = table("t", { textKey: (r) => r.id, `+options+` })`))
		const differences = `[t, t.by.n].filter((l) => l && l.ready !== false).flatMap((l) =>
			[undefined, { limit: 1 }, { reverse: true }, { from: l === t ? "z" : 9 }].filter((o) => l.listJSON(o) !== JSON.stringify(l.list(o))))`
		s.eval(differences).ExpectBody("[]")
		if options != "" {
			s.finish("table.t")
			s.eval(differences).ExpectBody("[]")
		}
	}
}
