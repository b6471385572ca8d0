package js

import "testing"

// TestPlainJSON: for plain data the text is the engine's, and all else is left to the engine.
func TestPlainJSON(t *testing.T) {
	v, err := newTestEngine(t, Wasm2Go).newRealm(realmApp)
	if err != nil {
		t.Fatal(err)
	}
	defer v.g.Close()
	v.call = &call{}
	check := func(source string, plain bool) {
		t.Helper()
		code := "(" + source + ")"
		x := v.g.Eval(v.ctx, v.alloc(code), int32(len(code)), v.json, evalGlobal)
		if isException(x) {
			t.Fatal(source, v.takeException())
		}
		got, ok := v.plainJSON(x)
		if ok != plain {
			t.Errorf("%s: plain is %t", source, ok)
		}
		if ok {
			if want := v.textOrEmpty(v.stringify(x)); string(got) != want {
				t.Errorf("%s: got %s, want %s", source, got, want)
			}
		}
	}
	for _, source := range []string{
		`true`, `null`, `-5`, `""`, `{}`, `[]`, `[[], {}, false]`, `{ "": 1, "é€": "a\"\\\n\x7f/é", b: "€\u2028", c: { d: [1, null] } }`,
		`[0.1, -1.5, 1 / 3, 2 ** 31, 2 ** 53 - 1, 0.000001, 123456.789e3, 0.1 + 0.2]`,
		`Array.from({ length: 1000 }, (_, i) => Math.exp(i / 30 - 5))`,
		`{ a: undefined, b: 1, c: undefined, d: 2 }`, `(() => { const o = { a: 1, b: 2, c: 3 }; delete o.a; o.a = 4; return o })()`,
		`Object.defineProperty({ a: 1 }, "hidden", { get() { throw 1 } })`, `Object.freeze({ a: [1] })`,
		`{ __proto__: null, a: { __proto__: { b: 1 } } }`, `new (class { a = 2; get b() { return 3 } })`,
		`Object.assign([1], { a: 2 })`, `Object.fromEntries(Array.from({ length: 200 }, (_, i) => ["k" + i, i]))`,
	} {
		check(source, true)
	}
	for _, source := range []string{
		`undefined`, `[undefined]`, `NaN`, `Infinity`, `-0`, `1e21`, `1e-7`, `1n`, `Symbol()`, `{ f() {} }`, `{ [Symbol("s")]: 1 }`,
		`"\t"`, `"\ud800"`, `"😀"`, `{ b: 1, 1: 2 }`, `{ b: 1, 4000000000: 2 }`, `{ get a() { return 1 } }`, `[1, , 2]`, `new Array(3)`,
		`Object.assign([1], { length: 2 })`, `{ toJSON() {} }`, `[{}, new (class { toJSON() {} })]`, `Object.assign([], { toJSON: 1 })`,
		`new Date(0)`, `new String("a")`, `new Map`, `new Uint8Array(1)`, `new Proxy({}, {})`, `{ __proto__: new Proxy({}, {}) }`, `new (class { #p = 1 })`,
		`(() => { const o = {}; o.o = o; return o })()`, `"x".repeat(1 << 16)`, `new Array(1 << 16).fill(0)`,
		`new Array(100).fill(Object.fromEntries(Array.from({ length: 1000 }, (_, i) => ["k" + i, undefined])))`,
		`(Array.prototype.toJSON = () => 1, [{}])`, `(Object.prototype.toJSON = () => 1, {})`,
	} {
		check(source, false)
	}
}
