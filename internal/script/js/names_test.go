package js

import (
	"fmt"
	"strings"
	"testing"
)

// TestManyNames: the translated engine finds names by indexes, and wazero by QuickJS's own
// searches. Both must make the same bytecode, and so the same memory.
func TestManyNames(t *testing.T) {
	const n = 300
	each := func(format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	const last = "export const f = () => ({ body: v299 });"
	variables, exports := each("var v%d = %[1]d;"), each("export const v%d = %[1]d;")
	engines := differentialEngines(t)
	for name, tc := range map[string]struct{ main, library, want string }{
		"declared twice": {variables + variables + each("function g%d() { return v%[1]d + Math.PI }") + last, "", "299"},
		"let and var":    {each("let v%d;") + "var v250;", "", "invalid redefinition"},
		"exported twice": {exports + "export { v1 as v250 };", "", "duplicate exported name 'v250'"},
		"not declared":   {exports + "export { w };", "", "exported variable 'w' does not exist"},
		"imported":       {"import {" + each("v%d,") + "} from './l.js';" + last, exports, "299"},
		"imported twice": {"import {" + each("v%d,") + "v250 } from './l.js';", exports, "duplicate import binding"},
		"exported again": {"export * from './l.js'; import * as m from './m.js';" + each("export const w%d = 0;") + "export const v299 = 7, f = () => ({ body: [m.v298, m.v299] })", exports, "[298,7]"},
		"eval and with": {
			"export const f = (r) => ({ body: new Function('o', `" + variables + " with (o) { return eval('" + each("v%d;") + "[v1, v299]') }`)({ v299: 'o' }) })", "", `[1,"o"]`,
		},
		// Each call compiles other names into the same addresses, twice.
		"one after the other": {
			"export function f(r) { const from = r.body.text().length, names = Array.from({ length: 300 }, (_, i) => 'v' + (i + from) % 300);" +
				" const run = () => (0, eval)(`'use strict';` + names.map((n) => `var ${n} = '${n}';`).join('') + 'v7');" +
				" const global = () => { try { (0, eval)(names.map((n) => `var ${n};`).join('') + 'let v200') } catch (e) { return e.name } };" +
				" const first = [run(), global()]; names.reverse(); return { body: [...first, run(), global()] } }", "", `["v7","SyntaxError","v7","SyntaxError"]`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, engines)
			p.deploy(map[string]string{"m.js": tc.main, "l.js": tc.library}, "POST /x m.js f")
			p.options(`{"return_exception_details":true,"log_exception_details":true}`)
			for _, body := range []string{"", strings.Repeat("x", 50)} {
				if got := p.do("POST", "/x", body); !strings.Contains(got.Body, tc.want) {
					t.Errorf("got %.300s, want %s", got.Body, tc.want)
				}
			}
		})
	}
}
