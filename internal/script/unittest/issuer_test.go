package unittest

import (
	"encoding/json"
	"testing"

	"synod/app"
)

func TestHandlerSeesTheTokensIssuer(t *testing.T) {
	for claims, want := range map[string]string{
		`{"iss":"https://login.anna.example"}`: "https://login.anna.example",
		`{"sub":"x"}`:                          "https://issuer.test",
	} {
		who := &caller{JWT: json.RawMessage(claims)}
		got := who.meets(app.JWT).JWT.KeyIssuer
		if got != want {
			t.Errorf("%s: got %q, want %q", claims, got, want)
		}
	}
}
