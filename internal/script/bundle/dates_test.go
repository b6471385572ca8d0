package bundle

import "testing"

func TestOnlyCodeThatMayConvertDatesAndTextGetsTheParser(t *testing.T) {
	for want, uses := range map[bool][]string{
		false: {
			`Date.now()`, `new Date().toISOString()`, `new Date(0)`, `new Date(-1e12)`, `new Date(Date.now() + f.days * 864e5)`,
			`new Date(f.seconds * 1000)`, `new Date(Number(f.at))`, `new Date(+f.at)`, `new Date(f.at.getTime() + 1)`,
			`new Date(f.year, 1)`, `new Date(Date.UTC(2020, 1))`, `f instanceof Date`, `{ "Date": "Invalid Date" }`,
		},
		true: {
			`new Date("1/2/03")`, `new Date(f.at)`, `new Date(f(1, 2))`, `new Date(f[f.length - 1])`, `new Date(f.at || -1)`,
			`new Date(f.day + f.time)`, `new Date(...f.at)`, `new Date(f.replace(/\),/, f))`, `new globalThis.Date(f)`,
			`[].map(Date.parse)`, `class extends Date {}`, `Reflect.construct(Date, f)`, `() => { const { parse } = Date; parse(f) }`,
			`{ Date }`, `Date()`, `new Date(0).toString()`, "`${new Date()}`", `String(new Date())`,
		},
	} {
		for _, use := range uses {
			res, err := buildWith(t, "f("+use+")", "")
			if err != nil {
				t.Fatal(use, err)
			}
			if _, got := res.Bundle.Texts()["synod/web/date.js"]; got != want {
				t.Errorf("%s: the bundle has the parser: %v, want %v", use, got, want)
			}
		}
	}
}
