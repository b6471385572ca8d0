package ccfcalls

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// missing lists what is found in a handler's script.
func missing(t *testing.T, texts ...string) string {
	t.Helper()
	for _, text := range texts {
		if parse(text) == nil {
			t.Fatalf("%s does not parse", text)
		}
	}
	var out []string
	for _, c := range Missing(texts, Endpoint) {
		if !strings.HasPrefix(texts[c.Script][c.At:], "ccf") && !strings.Contains(texts[c.Script][c.At:], ".ccf.") {
			t.Errorf("%s: %d is another place", texts[c.Script], c.At)
		}
		out = append(out, strings.TrimSuffix(fmt.Sprintf("%s (%s)", c.Name, c.Near), " ()"))
	}
	return strings.Join(out, ", ")
}

func TestMissingMembersAreFound(t *testing.T) {
	for text, want := range map[string]string{
		`function f() { return ccf.crypto.isValidX509RootCaCert("") }`: "ccf.crypto.isValidX509RootCaCert (ccf.crypto.isValidX509RootCACert)",
		`ccf.strToBuff("x")`:                                                   "ccf.strToBuff (ccf.strToBuf)",
		`ccf.sign({}, "", ccf.bufToStrr(b))`:                                   "ccf.sign (ccf.crypto.sign), ccf.bufToStrr (ccf.bufToStr)",
		`ccf["crypto"]["digset"]("SHA-256")`:                                   "ccf.crypto.digset (ccf.crypto.digest)",
		`ccf.bufToJson(b)`:                                                     "ccf.bufToJson (ccf.bufToJsonCompatible)",
		`globalThis.ccf.nothingAlike()`:                                        "ccf.nothingAlike",
		`ccf.host.triggerSubprocess()`:                                         "ccf.host",
		`ccf.node.triggerSnapshot()`:                                           "ccf.node",
		`const ccf = globalThis.ccf; ccf.pemToID_()`:                           "ccf.pemToID_ (ccf.pemToId)",
		`const { kv } = ccf; ccf.pemToID_()`:                                   "ccf.pemToID_ (ccf.pemToId)",
		`var g = require("@microsoft/ccf-app/global.js"); g.ccf.strToBuff("")`: "ccf.strToBuff (ccf.strToBuf)",
		`if (ccf.crypto) ccf.crypto.digset()`:                                  "ccf.crypto.digset (ccf.crypto.digest)",
		`try { ccf.strToBuff("x") } catch (e) { }`:                             "ccf.strToBuff (ccf.strToBuf)",
		`try { ccf.isOfLater("x") } finally { f() }`:                           "ccf.isOfLater",
		`if (typeof ccf !== "undefined") ccf.later()`:                          "ccf.later",
	} {
		if got := missing(t, text); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", text, got, want)
		}
	}
}

// TestValidCallsGetNoWarning: what must never be told.
// A text of half a megabyte, which a user of the managed service may send, takes a moment
// and not the time and memory of this machine.
func TestLongChainsTakeBoundedWork(t *testing.T) {
	members := strings.Repeat(".a", 100_000)
	want := []Call{{At: len(members) + 2, Name: "ccf.nowhere"}}
	if got := Missing([]string{"a" + members + ";ccf.nowhere()"}, Endpoint); !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := Missing([]string{"ccf" + members}, Endpoint); len(got) > 0 {
		t.Errorf("%+v, want none", got)
	}
}

func TestValidCallsGetNoWarning(t *testing.T) {
	for _, text := range []string{
		`ccf.kv["public:x"].get(k); ccf.kv.any.forEach(f); ccf.historicalState.receipt.proof.map(f); ccf.strToBuf.call(null, "x")`,
		`ccf.crypto.digest.apply(ccf.crypto, [1]); ccf.isValidX509CertBundle("")`,
		// a ccf of its own
		`function f(ccf) { ccf.x() }`, `const f = (ccf) => ccf.x()`, `const f = ({ ccf }) => ccf.x()`, `function f(...ccf) { ccf.x() }`, `const ccf = mock(); ccf.x()`,
		`let { a: ccf } = o; ccf.x()`, `const [ccf] = o; ccf.x()`, `try { f() } catch (ccf) { ccf.x() }`, `for (const ccf of all) ccf.x()`, `ccf = mock; ccf.x()`, `class ccf { static x() {} } ccf.x()`,
		`function ccf() {} ccf.x()`, `other.ccf.x()`, `var g = require("./global"); g.ccf.x()`,
		// optional chaining
		`ccf.x?.()`, `ccf?.x()`, `ccf.crypto?.x()`, `ccf.crypto.x?.()`, `ccf.x?.y()`, `ccf?.crypto?.x?.()`,
		// feature tests
		`if (ccf.x) ccf.x()`, `if ("x" in ccf) ccf.x()`, `if ("x" in ccf.crypto) ccf.crypto.x()`, `ccf.x && ccf.x()`, `ccf.x ? ccf.x() : 0`, `if (typeof ccf.x === "function") { ccf.x() }`,
		`if (ccf.node.x !== undefined) ccf.node.x()`, `if (ccf.host) ccf.host.x()`, `const has = ccf.crypto.x !== undefined; function f() { if (has) ccf.crypto.x() }`,
		`let check = ccf.crypto.x; if (check === undefined) check = ccf.y; check()`, `if (ccf.hasOwnProperty("x")) ccf.x()`, `if (Object.hasOwn(ccf.crypto, "x")) ccf.crypto.x()`,
		`if (Object.keys(ccf).includes("x")) ccf.x()`, `const has = (n) => ccf.crypto[n] !== undefined; if (has("x")) ccf.crypto.x()`, `for (const n in ccf) {} ccf.x()`, `if (n in ccf) ccf.x()`,
		`const { x } = ccf; if (x) ccf.x()`, `const { x: y } = ccf.crypto; if (y) ccf.crypto.x()`, `const c = ccf.crypto; if (c.x) ccf.crypto.x()`, `let c; c = ccf; if (c.x) ccf.x()`,
		`const o = { c: ccf.crypto }; if (o.c.x) ccf.crypto.x()`, `const of = () => { return ccf }; if (of().x) ccf.x()`, `const { ...rest } = ccf; if (rest.x) ccf.x()`,
		`try { ccf.isOfLater("") } catch { }`, `switch (typeof ccf.x) { case "function": ccf.x() }`, `if (!ccf.x) throw 1; ccf.x()`,
		// added by the application
		`ccf.x = () => 1; ccf.x()`, `ccf.crypto["x"] = f; ccf.crypto.x()`, `Object.assign(ccf, { x() {} }); ccf.x()`, `Object.defineProperty(ccf.crypto, "x", {}); ccf.crypto.x()`, `globalThis.ccf = mock; ccf.x()`,
		`for (const n of names) ccf[n] = f; ccf.x()`, `install(ccf); ccf.x()`,
	} {
		if got := missing(t, text); got != "" {
			t.Errorf("%s\ntells %s", text, got)
		}
	}
	if got := missing(t, `ccf.x()`, `ccf.x = f`); got != "" {
		t.Errorf("added by another module: %s", got)
	}
	if got := Missing([]string{"export function f() { ccf.x() }"}, Governance); got != nil {
		t.Errorf("in what does not parse: %v", got)
	}
}
