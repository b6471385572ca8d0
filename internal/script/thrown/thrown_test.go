package thrown

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestReportsHoldNothingPrivate(t *testing.T) {
	module := func(name string) ([]byte, bool) {
		return []byte("class Overdrawn extends Error {}\n\n" + marker + `{"runs":[[1,7,1]]}`), name == "/m.js"
	}
	const at = "    at f (/m.js:2)\n"
	for _, c := range []struct{ reason, trace, want string }{
		{"TypeError: Secret", "    at parse (native)\n" + at, "TypeError at m.js:2"},
		{"Overdrawn: Secret", "    at Overdrawn (/m.js:1)\n" + at, "Overdrawn at m.js:2"},
		{"Error: Secret", "    at <anonymous> (/m.js:1)\n" + at, "Overdrawn at m.js:2"},
		{"Secret: Secret", "    at Secret (/m.js:2)\n", "Error at m.js:2"},
		{"Error", "    at f (/Secret.js:1)\n    at f (/m.js:4111111)\n", "Error"},
		{"Secret", "", "Thrown value"},
	} {
		e := Describe(c.reason, c.trace, false, module)
		if text, err := json.Marshal(e); err != nil || e.Error() != c.want || strings.Contains(string(text), "Secret") {
			t.Errorf("%q: %s, want %s (%v)", c.reason, text, c.want, err)
		}
	}
	if got := Describe("x"+strings.Repeat("é", 1000), "", true, module).Message; got != "x"+strings.Repeat("é", 249)+"…" {
		t.Errorf("a long message became %q", got)
	}
}

func TestLineMapSurvivesARoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // a seeded test
	want := make([]Place, 501)
	for i := 1; i < len(want); i++ {
		if want[i] = (Place{want[i-1].File, want[i-1].Line + 1}); r.IntN(3) == 0 {
			want[i] = Place{[]string{"", "a.ts", "line\n\u2028end.ts"}[r.IntN(3)], 1 + r.IntN(9)}
		}
	}
	code := strings.Repeat("f();\n", 500)
	module := WithLines(code, func(line int) (string, int, bool) { return want[line].File, want[line].Line, want[line].File != "" })
	table := tableOf([]byte(module))
	for line, p := range want {
		if p.File == "" {
			p = Place{"m.js", line}
		}
		if got := table.source(Place{"m.js", line}); got != p {
			t.Errorf("line %d: %v, want %v", line, got, p)
		}
	}
	if WithoutLines(module) != code || WithoutLines(module+"g()") != module+"g()" {
		t.Error("WithoutLines must remove the comment, and never code")
	}
}
