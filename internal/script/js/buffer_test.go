package js

import "testing"

// TestBuffersLookNew: whatever a script did with a buffer, the next one of its size shows nothing of it.
func TestBuffersLookNew(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		for _, use := range []string{
			``, `kept = b`, `kept = new Uint8Array(b)`, `kept = b.transfer()`, `b.transferToImmutable?.()`, `b.x = 1`, `b.self = b`,
			`Object.preventExtensions(b)`, `Object.setPrototypeOf(b, null)`, `weak.add(b)`, `new Stamp(b)`, `new Uint8Array(b).fill(1); kept = undefined`,
		} {
			s.deploy(map[string]string{"m.js": `const weak = new WeakSet; let kept;
class Stamp extends (class { constructor(o) { return o } }) { #mark; static on = (o) => #mark in o }
function first() { const b = ccf.strToBuf("12345678"); ` + use + ` }
export function f() { first(); const b = ccf.strToBuf("abc");
  return { body: [Reflect.ownKeys(b).length, Object.isExtensible(b), b instanceof ArrayBuffer, weak.has(b), Stamp.on(b), b.byteLength,
    ccf.bufToStr(b.transfer(5)), kept ? ccf.bufToStr(kept.buffer ?? kept) : "12345678"] } }`}, "POST /x m.js f "+reuse("k"))
			for range 2 {
				if got := s.do("POST", "/x", ""); got.Body != `[0,true,true,false,false,3,"abc\u0000\u0000","12345678"]` {
					t.Errorf("after %s: %s", use, got.Body)
				}
			}
		}
	})
}

// What one request has attached to a buffer takes no memory from the next.
func TestBuffersKeepNothingAlive(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.options(`{"max_heap_bytes":8388608,"max_stack_bytes":1048576,"max_execution_time_ms":60000,"max_cached_interpreters":10}`)
	for _, attach := range []string{`weak.set(ccf.strToBuf("k"), large())`, `ccf.strToBuf("k").x = large()`} {
		s.deploy(map[string]string{"m.js": `const weak = new WeakMap, large = () => new ArrayBuffer(5 << 20);
export function f() { ` + attach + `; return {} }
export function g() { large(); return {} }`}, "POST /f m.js f "+reuse("k"), "POST /g m.js g "+reuse("k"))
		for _, path := range []string{"/f", "/g"} {
			if got := s.do("POST", path, ""); got.Status >= 300 {
				t.Errorf("%s with %s: %d %s", path, attach, got.Status, got.Body)
			}
		}
	}
}
