package js

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// What a script does to a request object does not show in the next, and its memory is freed.
func TestRequestObjectsAreIndependent(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": `
export function look(r) { return { body: [Object.keys(r).join(), r.method, r.query, Object.isExtensible(r), Object.getPrototypeOf(r) === Object.prototype] } }
export function spoil(r) { delete r.url; r.method = 1; r.self = r; Object.setPrototypeOf(r, null); Object.freeze(r); return {} }
export function frozen(r) { try { Object.freeze(r).path } catch (e) { return { body: e.name + "\n" + e.stack } } }
export function plain(r) { r.path; return { body: Object.getOwnPropertyDescriptor(r, "path") } }
export function grow(r) { const all = [r.body.text(), r.url, r.query]; for (let i = 0; i < 40; i++) r["p" + i] = i; return { body: [...all, r.p39, r.query] } }
export function collect() { for (let i = 0; i < 100; i++) { const o = { b: new ArrayBuffer(1 << 16) }; o.o = o } return {} }`},
			"POST /look m.js look "+reuse("k"), "POST /spoil m.js spoil "+reuse("k"), "POST /collect m.js collect "+reuse("k"),
			"POST /frozen m.js frozen", "POST /plain m.js plain", "POST /grow m.js grow")
		var used int64
		s.eng.observe = func(v *vm) { used = v.heapUsed() }
		look := func(query int) {
			want := fmt.Sprintf(`["headers,query,path,method,hostname,route,url,params,body,caller","POST","%d",true,true]`, query)
			if got := s.do("POST", fmt.Sprint("/look?", query), ""); got.Body != want {
				t.Fatalf("got %v; want body %q", got, want)
			}
		}
		for i := range 3 {
			for _, path := range []string{"/spoil", "/collect"} {
				s.do("POST", path, "")
				look(i)
			}
		}
		before := used
		for i := range 50 {
			look(i)
		}
		if used > before {
			t.Errorf("the heap grew from %d to %d bytes", before, used)
		}
		for path, want := range map[string]string{
			"/grow?q": `["","/app/grow?q","q",39,"q"]`,
			"/plain":  `{"value":"/app/plain","writable":true,"enumerable":true,"configurable":true}`,
			"/frozen": "TypeError\n    at defineProperty (native)\n    at put (native)\n    at get (native)\n    at frozen (/m.js:4)\n",
		} {
			if got := s.do("POST", path, ""); got.Body != want {
				t.Errorf("%v: got %v; want body %q", path, got.Body, want)
			}
		}
	})
}

func TestStringsAndBuffersOfAllKindsKeepTheirBytes(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		long := strings.Repeat("abcdefghij", 1000)
		for source, want := range map[string]string{
			`""`: "", `"12345678é"`: "12345678é", `"é12345678"`: "é12345678", `"a€"`: "a€", `"€a".slice(1)`: "a",
			`long`: long, `long.slice(3, 9000)`: long[3:9000], `long + long`: long + long, `long.repeat(100)`: strings.Repeat(long, 100),
		} {
			s.deploy(map[string]string{"m.js": `const long = "abcdefghij".repeat(1000);
export const text = () => ({ body: ` + source + ` }), bytes = () => ({ body: ccf.strToBuf(` + source + `).transfer() });`},
				"POST /text m.js text", "POST /bytes m.js bytes")
			for _, path := range []string{"/text", "/bytes"} {
				if got := s.do("POST", path, ""); got.Body != want {
					t.Errorf("%s of %s: %.100s", path, source, got.Body)
				}
			}
		}
		s.tx.Put("t", []byte("k"), []byte(long))
		for source, want := range map[string]string{
			`b`: long, `new Uint8Array(b).fill(88, 9999)`: long[:9999] + "X", `new Uint8Array(b, 1)`: long[1:],
			`b.transfer(10001)`: long + "\x00", `(b.transfer(), b)`: "{}",
		} {
			s.deploy(map[string]string{"m.js": `export function f() { const b = ccf.kv.t.get(ccf.strToBuf("k")); return { body: ` + source + ` } }`}, "POST /x m.js f")
			if got := s.do("POST", "/x", ""); got.Body != want {
				t.Errorf("%s: %d bytes, want %d", source, len(got.Body), len(want))
			}
		}
	})
}

// TestCachedPermissionAndExportStayCorrect: the last table's permission, and the name of an export.
func TestCachedPermissionAndExportStayCorrect(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.deploy(map[string]string{"m.js": `const k = ccf.strToBuf("k"), may = (name) => { try { ccf.kv[name].set(k, k); return 1 } catch { return 0 } };
export let f = () => { f = () => ({ body: "second" }); return { body: ["t", "public:ccf.gov.t", "public:ccf.gov.t", "", "t", "ccf.gov.é", "é"].map(may) } }`},
		"POST /x m.js f "+reuse("k"))
	for _, want := range []string{"[1,0,0,1,1,0,1]", "second"} {
		if got := s.do("POST", "/x", ""); got.Body != want {
			t.Errorf("got %s, want %s", got.Body, want)
		}
	}
}

// killable is an instance that only notes its end.
type killable struct {
	guest
	killed bool
}

func (k *killable) Kill() { k.killed = true }

// TestWatchdogSparesALaterCall: the watchdog stays set between calls.
func TestWatchdogSparesALaterCall(t *testing.T) {
	g := &killable{}
	v := &vm{eng: &Engine{now: time.Now}, g: g}
	start := func(limit time.Duration) *timer {
		timer, _ := v.startTimer(&call{limits: Limits{Execution: limit}})
		return timer
	}
	start(2 * time.Hour).stop()
	timer := start(time.Hour)
	defer timer.watchdog.Stop()
	if timer.comes != timer.due {
		t.Error("it would come too late for a lower limit")
	}
	timer.stop()
	start(3 * time.Hour).expire()
	if g.killed || time.Until(timer.comes) < 2*time.Hour {
		t.Errorf("too early: killed %t, comes again at %v", g.killed, timer.comes)
	}
	timer.due = time.Now()
	if timer.expire(); !g.killed || timer.stop() {
		t.Error("it does not kill when it is due")
	}
}
