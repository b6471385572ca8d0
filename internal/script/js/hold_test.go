package js

import (
	"strings"
	"testing"
)

// TestNothingRunsWithoutALimit: what an application has put in the way of the node's own
// steps before and after a call is stopped as the call itself is. It would keep one of
// the places of the engine for ever, whatever members deploy afterwards.
func TestNothingRunsWithoutALimit(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		const forever = "for (;;);"
		s.options(limitOptions(100<<20, 1<<20, 100))
		s.deploy(map[string]string{
			"kept.js": `export function f(r) { globalThis.kept = r; Object.defineProperty(Object.prototype, "cose", { get() { ` + forever + ` } }); return { body: "done" } }`,
			"past.js": `Object.defineProperty(ccf, "historicalState", { set() { ` + forever + ` } }); export function f() { return { body: "done" } }`,
		}, "GET /kept kept.js f", "GET /reused kept.js f "+reuse("k"),
			`GET /past past.js f {"mode":"historical"}`, `GET /past/reused past.js f {"mode":"historical","interpreter_reuse":{"key":"p"}}`)
		if a := s.do("GET", "/kept", ""); a.Body != "done" {
			t.Errorf("/kept: got %v; want body \"done\"", a)
		}
		for _, path := range []string{"/reused", "/reused", "/past", "/past/reused"} {
			if a := s.do("GET", path, ""); a.Status != 500 || !strings.Contains(a.Body, messageTimeout) {
				t.Errorf("%v: got %v; want status 500, %q in the body", path, a, messageTimeout)
			}
		}
	})
}

// TestKeptRequestStaysItsOwn: a request that cannot be read to its end is not there for
// the next call, which would read its own in its place.
func TestKeptRequestStaysItsOwn(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.deploy(map[string]string{"m.js": `export function f(r) {
  if (globalThis.kept) return { body: "of another: " + kept.url };
  globalThis.kept = r; Object.defineProperty(Object.prototype, "cose", { get() { throw new Error("x") } }); return { body: r.url } }`}, "GET /{p} m.js f "+reuse("k"))
		for _, path := range []string{"/first", "/second"} {
			if a := s.do("GET", path, ""); a.Body != "/app"+path {
				t.Errorf("%v: got %v; want body %q", path, a, "/app"+path)
			}
		}
	})
}
