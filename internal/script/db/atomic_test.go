package db_test

import (
	"slices"
	"strings"
	"testing"

	"synod/internal/lab/testkit"
	"synod/internal/script/needs"
)

// scripted starts a service whose endpoint awaits a script, in which set writes a key, and fail throws.
func scripted(t *testing.T) service {
	t.Helper()
	return start(t, build(t, project(t, files{
		"app.json": strings.Replace(manifest("/f"), `"mode"`, `"interpreter_reuse":{"key":"k"},"mode"`, 1),
		"src/app.js": `import { atomic } from "synod:db"
		const set = (key) => { ccf.kv.m.set(ccf.strToBuf(key), new ArrayBuffer(1)) }
		const fail = () => { throw new RangeError("failed") }
		const keys = () => ccf.kv.m.range({ limit: 100 }).map(([key]) => ccf.bufToStr(key)).join("")
		const Async = Object.getPrototypeOf(async () => {}).constructor
		export const f = async (request) => ({ body: JSON.stringify(await new Async("atomic", "set", "fail", "keys", request.body.text())(atomic, set, fail, keys) ?? null) })`,
	})))
}

func TestAtomicUndoesOnlyTheFunctionThatThrows(t *testing.T) {
	s := scripted(t)
	for script, want := range map[string]string{
		`set("a"); try { atomic(() => { set("b"); fail() }) } catch { set("c") }`:                        "ac",
		`atomic(() => { set("a"); try { atomic(() => { ccf.kv.m.clear(); fail() }) } catch {} })`:        "a",
		`try { atomic(() => { atomic(() => set("a")); fail() }) } catch {}`:                              "",
		`set(atomic(() => "a") + await atomic(async () => "b"))`:                                         "ab",
		`await atomic(async () => { set("a"); await 0; set("b"); fail() }).catch((e) => set(e.message))`: "failed",
		// The calls of a batch run interleaved.
		`const call = (key, fails) => atomic(async () => { set(key); await 0; await 0; set(key.toUpperCase()); if (fails) fail() })
		await Promise.allSettled([call("a"), call("b", true), call("c"), (async () => { await 0; await 0; await 0; set("d") })()])`: "ACacd",
		`const inner = (key, fails) => atomic(async () => { await 0; set(key); if (fails) fail() })
		const outer = (a, b, fails) => atomic(async () => { await Promise.allSettled([inner(a), inner(b, true)]); if (fails) fail() })
		await Promise.allSettled([outer("a", "b"), outer("c", "d", true), outer("e", "f")])`: "ae",
		// Work goes on after the function has failed.
		`const slow = async () => { for (let i = 0; i < 20; i++) await 0; set("a"); await atomic(async () => set("b")) }
		await atomic(async () => Promise.all([slow(), (async () => fail())()])).catch(() => set("c"))`: "c",
		`try { atomic(() => { set("a"); atomic(async () => set("b")) }) } catch (e) { set(e.name) }`: "TypeError",
	} {
		s.eval(`ccf.kv.m.clear()`).Expect(200)
		s.eval(script).Expect(200)
		got := s.eval(`return keys()`).Body()
		if got != `"`+want+`"` {
			t.Errorf("%s\nhas left the keys %s, want %q", script, got, want)
		}
	}
}

func TestUndoneWritesAreInNoTransaction(t *testing.T) {
	s := scripted(t)
	written := s.eval(`set("a")`).TxID()
	s.eval(`try { atomic(() => { set("a"); set("b"); fail() }) } catch {}`).Expect(200)
	s.eval(`set("c"); try { atomic(() => { set("a"); fail() }) } catch {}`).Expect(200)
	var seqno uint64
	s.eval(`return ccf.kv.m.getVersionOfPreviousWrite(ccf.strToBuf("a"))`).JSON(&seqno)
	if seqno != uint64(written.SeqNo) {
		t.Errorf("the key was last written by %d, want %s", seqno, written)
	}
}

func TestRequestFailsIfASavepointCannotHold(t *testing.T) {
	s := scripted(t)
	for _, script := range []string{
		`atomic(async () => { set("a"); await new Promise(() => {}) })`,
		`ccf.rpc.setApplyWrites(true); atomic(async () => { set("a"); await new Promise(() => {}) }); fail()`,
		`try { await atomic(() => Promise.resolve().then(() => { set("a"); fail() }).catch(() => {})) } catch {}`,
		`ccf.savepoint.begin(); set("a")`,
		`set("a"); ccf.savepoint.end(true)`,
		`for (;;) ccf.savepoint.begin()`,
	} {
		s.eval(script).Expect(500)
		// The next request has the same interpreter, unless the node has dropped it.
		s.eval(`return atomic(async () => keys())`).ExpectBody(`""`)
	}
}

func TestBuildMarksTheNeedOfSavepoints(t *testing.T) {
	for source, want := range map[string]bool{
		`import { atomic as one } from "synod:db"; export const f = () => one(() => ({}))`:                                   true,
		`import * as db from "synod:db"; export const f = () => db.atomic(() => ({}))`:                                       true,
		imports + `export const f = () => table("t", { key: ["id"] }).putMany([])`:                                           true,
		imports + `const own = { insertMany() { table("t", { key: ["id"] }) } }; export const f = () => own.insertMany([])`:  false,
		imports + `const own = { atomic: (g) => g() }; export const f = () => own.atomic(() => table("t", { key: ["id"] }))`: false,
		imports + `const atomic = (g) => g(); export const f = () => atomic(() => table("t", { key: ["id"] }).listJSON({}))`: false,
	} {
		list := testkit.Must(needs.Of(build(t, project(t, files{"src/app.js": source})).Metadata))
		if slices.Contains(list, needs.Savepoints) != want || !slices.Contains(list, needs.Range) {
			t.Errorf("%s: got the needs %q, want savepoints among them: %t", source, []string(list), want)
		}
	}
}
