package bundle

import (
	"strings"
	"testing"
)

func TestBuildMarksTheUseOfRange(t *testing.T) {
	for code, want := range map[string]bool{
		`ccf.kv["a"].range({ limit: 1 })`:                             true,
		"ccf.kv.a\n  .range(x)":                                       true,
		`ccf.historicalState.kv[x[0]].range(x)`:                       true,
		`const rows = ccf.kv.a; rows.range({ limit: 1 })`:             true,
		`const rows = (n) => ccf.kv[n]; rows("a").range({ ...x })`:    true,
		`function rows() { return ccf.kv[x] } rows().range({ ...x })`: true,
		`/* ccf.kv.a.range(x) */`:                                     false,
		`const rows = ccf.kv.a; x.range({ limit: rows.size })`:        false,
		`const t = ccf.kv.a; x.map((t) => t.range(1, 5))`:             false,
		`ccf.kv.range.get(x)`:                                         false,
	} {
		res, err := Build(unpack(t, "-- app.json --\n"+withOpenAPI("")+"\n-- src/main.js --\nexport function f(x) {"+code+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(res.Bundle.Metadata), `"x-synod-needs":["range"]`) != want {
			t.Errorf("%s: got %s, want a mark: %t", code, res.Bundle.Metadata, want)
		}
	}
}
