package js

import (
	"bytes"
	"fmt"
	"testing"

	"synod/internal/lab/testkit"
)

// These tests hold what an update of QuickJS has changed before, or could take away.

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
		"JSON.stringify(JSON.parse('['.repeat(10000) + ']'.repeat(10000)))", // as deep as Go's decoder takes
		"JSON.stringify(JSON.parse('{\"a\":'.repeat(10000) + 1 + '}'.repeat(10000)))",
		"eval('('.repeat(850) + 1 + ')'.repeat(850))",
		"eval('String(() => {'.repeat(500) + '})'.repeat(500))",
		"eval('(' + '{ a: '.repeat(850) + 1 + '}'.repeat(850) + ')')",
	} {
		s.deploy(map[string]string{"m.js": fmt.Sprintf("export function f() { %s; return {} }", statement)}, "POST /f m.js f")
		if got := s.do("POST", "/f", ""); got.Status != 200 {
			t.Errorf("%s: got %.200v, want status 200", statement, got)
		}
	}
}

// QuickJS-ng has given false for such expressions; see tools/js-engine/compare.go. Node.js gives true.
func TestLongStringsCompareLikeShortOnes(t *testing.T) {
	s := newService(t, Wasm2Go)
	for _, body := range []string{
		`const joined = "key " + "x".repeat(600), flat = ["key ", "x".repeat(600)].join("");
		 return joined == flat && flat == joined && !(joined != flat) && joined != flat.toUpperCase() && joined != 0`,
		`const joined = "0" + "9007199254740993".padStart(600, "0"), n = 9007199254740993n;
		 return joined >= n && joined <= n && !(joined < n) && !(n > joined) && joined > n - 1n && n - 1n < joined && joined == n`,
		`const joined = "0" + "1.5".padStart(600, "0");
		 return joined > 1 && 2 > joined && !(joined > 1n) && !(1n < joined) && !(joined <= 1n)`,
		`const once = () => { const name = ["a", "b"].join(""), o = {}; o[name] = 1; delete o[name]; return name };
		 return { [once() + "cd"]: true }.abcd === true`,
	} {
		s.deploy(map[string]string{"m.js": fmt.Sprintf("function g() { %s } export const f = () => ({ body: String(g()) })", body)}, "POST /f m.js f")
		if got := s.do("POST", "/f", ""); got.Body != "true" {
			t.Errorf("%s: got %.200v, want true", body, got)
		}
	}
}

func TestEachEngineHasItsOwnKeyForHashTables(t *testing.T) {
	var memories [2][]byte
	for i := range memories {
		memories[i] = testkit.Must(newEngineOn(t, Wasm2Go, Config{}).base(realmBare)).mem
	}
	if bytes.Equal(memories[0], memories[1]) {
		t.Error("two engines start with the same memory, so a caller can compute names that collide")
	}
}

func TestMathRandomSharesNoSeedWithTheHashTables(t *testing.T) {
	v := testkit.Must(newEngineOn(t, Wasm2Go, Config{}).newRealm(realmBare))
	defer v.g.Close()
	v.baseline = true
	v.hostRandom(v.scratch, 8)
	v.hostRandom(v.scratch+8, 8)
	seeds := v.g.Memory()[v.scratch:]
	if bytes.Equal(seeds[:8], seeds[8:16]) {
		t.Errorf("two seeds are both %x", seeds[:8])
	}
}
