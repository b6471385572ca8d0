package js

import (
	"fmt"
	"testing"
)

// These tests hold what scripts could do in 0.1.0 to 0.3.0, and what later builds of QuickJS have taken away.

func TestScriptsCatchEveryInternalError(t *testing.T) {
	onBackends(t, func(t *testing.T, s *service) {
		s.options(limitOptions(4<<20, 1<<20, 300_000))
		const tooLarge, memory = "new ArrayBuffer(1 << 23)", ReasonOutOfMemory
		for statement, want := range map[string]string{
			tooLarge: memory,
			"await (async () => { await 0; " + tooLarge + " })()":                    memory,
			"await Promise.resolve(1 << 23).then(String.prototype.repeat.bind('x'))": memory,
			"/(?:a|b)*c/.test('a'.repeat(1 << 20))":                                  memory,
			"ccf.pemToId('')":                                                        "InternalError: Failed to parse PEM: not a PEM certificate",
			"throw new InternalError('own')":                                         "InternalError: own",
			"throw new (class extends InternalError {})('derived')":                  "InternalError: derived",
		} {
			module := fmt.Sprintf("export async function f() { try { %s } catch (e) { return { body: String(e) } } }", statement)
			s.deploy(map[string]string{"m.js": module}, "POST /f m.js f")
			if got := s.do("POST", "/f", ""); got.Body != want {
				t.Errorf("%s: got %v, want the body %q", statement, got, want)
			}
		}
	})
}

func TestDefaultStackKeepsItsDepths(t *testing.T) {
	s := newService(t, Wasm2Go)
	s.options(limitOptions(100<<20, 1<<20, 300_000))
	for _, statement := range []string{
		"const down = (n) => (n === 0 ? 0 : down(n - 1) + 1); down(2400)",
		"JSON.parse('['.repeat(39000) + ']'.repeat(39000))",
		"eval('('.repeat(5500) + 1 + ')'.repeat(5500))",
		"eval('(' + '{ a: '.repeat(5500) + 1 + '}'.repeat(5500) + ')')",
	} {
		s.deploy(map[string]string{"m.js": fmt.Sprintf("export function f() { %s; return {} }", statement)}, "POST /f m.js f")
		if got := s.do("POST", "/f", ""); got.Status != 200 {
			t.Errorf("%s: got %.200v, want status 200", statement, got)
		}
	}
}
