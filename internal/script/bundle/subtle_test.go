package bundle

import (
	"testing"

	"synod/internal/lab/testkit"
)

// crypto.subtle is no need: it must stay possible to deploy it on CCF.
func TestBuiltSubtleCallsTheNodeAndNeedsNothing(t *testing.T) {
	for code, want := range map[string]Subtle{`crypto.subtle.digest("SHA-1", x)`: SubtleOfNode, `crypto.randomUUID()`: NoSubtle} {
		b := testkit.Must(Build(unpack(t, "-- app.json --\n"+withOpenAPI("")+"\n-- src/main.js --\nexport function f(x) {"+code+"}\n"))).Bundle
		list := testkit.Must(b.Needs())
		if b.Subtle() != want || len(list) > 0 {
			t.Errorf("%s: got the kind %d and the needs %q, want %d and none", code, b.Subtle(), []string(list), want)
		}
	}
}
