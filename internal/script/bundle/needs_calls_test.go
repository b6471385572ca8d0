package bundle

import (
	"strings"
	"testing"

	"synod/internal/lab/testkit"
)

func TestBuildMarksCallsThatOlderNodesLack(t *testing.T) {
	for code, want := range map[string]string{
		`ccf.rpc.holdUntilCommitted()`:                               "hold",
		`ccf.attestation.verify(x, x, x)`:                            "attestation",
		`crypto.subtle.deriveBits({ name: 'ECDH', public: x }, x)`:   "ecdh",
		`crypto.subtle.deriveKey({ public: x, name: "ECDH" }, x, x)`: "ecdh",
		`crypto.subtle.digest(x ? "ECDH" : "SHA-256", x)`:            "",
		`/* ccf.rpc.holdUntilCommitted() */ x.attestation.verify()`:  "",
	} {
		res := testkit.Must(Build(unpack(t, "-- app.json --\n"+withOpenAPI("")+"\n-- src/main.js --\nexport function f(x) {"+code+"}\n")))
		got := strings.Join(testkit.Must(res.Bundle.Needs()), " ")
		if got != want {
			t.Errorf("%s: got the needs %q, want %q", code, got, want)
		}
	}
}
