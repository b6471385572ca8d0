package js

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"synod/app"
)

// interruptAfter sets the time limit of scripts.
func (s *service) interruptAfter(ms int) {
	s.options(fmt.Sprintf(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":%d,"max_cached_interpreters":10}`, ms))
}

// The host's clock decides when a script is interrupted. Some built-in functions turn that into a rejected
// promise, or drop it. The call must still fail, or the host would choose which of its writes are applied.
func TestInterruptedCallNeverSucceeds(t *testing.T) {
	for name, code := range map[string]string{
		"executor":        `new Promise(work)`,
		"awaited":         `try { await new Promise(work) } catch {}`,
		"async function":  `(async () => work())()`,
		"async generator": `try { await (async function* () { work() })().next() } catch {}`,
		"reaction":        `await Promise.resolve().then(work).catch(() => {})`,
		"thenable":        `await Promise.allSettled([{ then: work }])`,
		"Promise.try":     `Promise.try(work)`,
		"iterator":        `Promise.all({ [Symbol.iterator]: work })`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, Wasm2Go)
			s.deploy(map[string]string{"m.js": `function work() { for (;;); }
				export async function f() { ` + code + `; return {body: "done"} }`}, "POST /x m.js f")
			s.interruptAfter(20)
			if got := s.do("POST", "/x", ""); got.Status != 500 || !strings.Contains(got.Body, messageTimeout) {
				t.Errorf("got %d %s, want 500 and %q", got.Status, got.Body, messageTimeout)
			}
		})
	}
}

func TestInterruptedCallLeavesNothing(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": `let state = "whole";
		export function change() { ccf.rpc.setApplyWrites(true); state = "half"; for (;;); }
		export function show() { return {body: state} }`},
		"POST /change m.js change "+reuse("a"), "POST /show m.js show "+reuse("a"))
	s.interruptAfter(20)
	var c *app.Context
	s.do("POST", "/change", "", func(own *app.Context) { c = own })
	if keep := c.ForcedWrites(); keep != nil && *keep {
		t.Error("got writes that are applied despite the timeout, want them dropped")
	}
	s.interruptAfter(60_000)
	if got := s.do("POST", "/show", ""); got.Body != "whole" {
		t.Errorf("the next call got the global %q, want %q", got.Body, "whole")
	}
}

// A script goes on for a while after a promise has caught the interrupt, with its work half done.
func TestInterruptedScriptRevealsNothingMore(t *testing.T) {
	for name, code := range map[string]string{
		"log":           `console.log(redacted()); return {}`,
		"log's toJSON":  `console.log({toJSON: redacted}); return {}`,
		"header":        `return {headers: redacted()}`,
		"header getter": `return {headers: {get record() { return JSON.stringify(redacted()) }}}`,
		"exception":     `throw new Error(JSON.stringify(redacted()))`,
		"stack":         `const e = new Error("failed"); e.stack += JSON.stringify(redacted()); throw e`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, Wasm2Go)
			s.deploy(map[string]string{"m.js": `export function f(request) {
				const record = {owner: request.body.text()};
				function redacted() { new Promise(() => { for (;;); delete record.owner }); return record }
				` + code + ` }`}, "POST /x m.js f")
			s.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":20,"log_exception_details":true}`)
			var c *app.Context
			s.do("POST", "/x", "private-name", func(own *app.Context) { c = own })
			// An error response keeps the headers.
			if got := fmt.Sprint(s.log.lines(), c.Response().Header); strings.Contains(got, "private-name") {
				t.Errorf("got the log and headers %s, want them without the owner", got)
			}
		})
	}
}

// No script can catch an interrupt, so the host could learn which branch private data has chosen.
func TestTimeoutLogsNoPlace(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"branch.js": `export function f(request) {
		if (request.body.text() === "yes") for (;;) Math.abs(1);
		else for (;;) Math.abs(2) }`}, "POST /x branch.js f")
	s.interruptAfter(20)
	s.do("POST", "/x", "yes")
	if got := strings.Join(s.log.lines(), "\n"); !strings.Contains(got, "Time limit") || strings.Contains(got, "branch.js") {
		t.Errorf("got the log %q, want the time limit without a place", got)
	}
}

// The check of a constitution has a shorter time limit than its caller.
func TestScriptThatWritesCannotCatchTheTimeoutOfACheck(t *testing.T) {
	s := newService(t, Wasm2Go)
	var ticks atomic.Int64
	s.eng.ownClock = false
	s.eng.now = func() time.Time { return time.Unix(0, ticks.Add(int64(DefaultLimits().Execution/100))) }
	const source = `export function f() { try { ccf.gov.validateConstitution("for (;;);") } catch { return "caught" } }`
	for access, wantTimeout := range map[Access]bool{GovReadOnly: false, GovReadWrite: true} {
		out, err := s.eng.CallGov(t.Context(), GovCall{Module: "m", Source: source, Function: "f", Access: access, Tx: s.tx})
		if isTimeout(err) != wantTimeout {
			t.Errorf("access %v: got %s, %v, want a timeout: %t", access, out, err, wantTimeout)
		}
	}
}

// A trap after a caught interrupt must not hide the timeout, which alone overrides setApplyWrites.
func TestTrapAfterInterruptKeepsNoWrites(t *testing.T) {
	s := newService(t, Wasm2Go)
	i := slices.IndexFunc(s.eng.ops, func(op hostOp) bool { return op.name == "ccf.strToBuf" })
	s.eng.ops[i].run = func(*vm, *call, args) (value, bool) { panic(errNoMemory) }
	s.deploy(map[string]string{"m.js": `export function f() {
		ccf.rpc.setApplyWrites(true); new Promise(() => { for (;;); }); ccf.strToBuf("") }`}, "POST /x m.js f")
	s.interruptAfter(20)
	var c *app.Context
	s.do("POST", "/x", "", func(own *app.Context) { c = own })
	if keep := c.ForcedWrites(); keep != nil && *keep {
		t.Error("got writes that are applied despite the timeout, want them dropped")
	}
}

func TestTimeoutShowsItsPlaceWithDetails(t *testing.T) {
	s := newService(t, Wasm2Go)
	var ticks atomic.Int64
	s.eng.now = func() time.Time { return time.Unix(ticks.Add(1), 0) }
	s.deploy(map[string]string{"m.js": "\nexport function f() { for (;;) Math.abs(1) }"}, "POST /x m.js f")
	s.options(`{"max_heap_bytes":104857600,"max_stack_bytes":1048576,"max_execution_time_ms":60000,"log_exception_details":true,"return_exception_details":true}`)
	body := s.do("POST", "/x", "").Body
	if log := fmt.Sprint(s.log.lines()); !strings.Contains(body, "m.js:2") || !strings.Contains(log, "m.js:2") {
		t.Errorf("got the response %s and the log %s, want m.js:2 in both", body, log)
	}
}

// The node reads a request that the script has kept after the handler has returned, which can run getters.
func TestInterruptedGetterAfterTheHandlerFailsTheCall(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": `export function f(r) {
		globalThis.kept = r;
		const half = ccf.strToBuf("half");
		Object.defineProperty(Object.prototype, "cose", {get() { ccf.kv.t.set(half, half); for (;;); }});
		return {body: "done"} }`}, "POST /x m.js f "+reuse("a"))
	s.interruptAfter(20)
	var c *app.Context
	got := s.do("POST", "/x", "", func(own *app.Context) { c = own })
	if keep := c.ForcedWrites(); got.Status != 500 || keep == nil || *keep {
		t.Errorf("got %d %s, want 500 and the writes dropped", got.Status, got.Body)
	}
}
