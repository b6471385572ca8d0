package auth_test

import (
	"encoding/json"
	"os"
	"testing"

	"synod/app"
	"synod/internal/crypto/identity"
	"synod/internal/node/auth"
	"synod/internal/store/tables"
)

// TestAlgorithmsAcceptOnlyKeysOnTheirCurve: COSE's algorithms -9, -51 and -52, and tokens with
// ES256, ES384 and ES512, are accepted with a key on their own curve, and with no other.
func TestAlgorithmsAcceptOnlyKeysOnTheirCurve(t *testing.T) {
	text, err := os.ReadFile("testdata/curves.json")
	if err != nil {
		t.Fatal(err)
	}
	var all []struct {
		Cert     string `json:"cert"`
		Token    string `json:"token"`
		Message  []byte `json:"message"`
		Misnamed []byte `json:"misnamed"`
	}
	if err := json.Unmarshal(text, &all); err != nil || len(all) != 3 {
		t.Fatalf("got %v, %v, want 3", len(all), err)
	}
	for i, known := range all {
		cert, err := identity.ParseCertPEM([]byte(known.Cert))
		if err != nil {
			t.Fatal(err)
		}
		tx := newTx(t, map[string]map[string]string{
			tables.MemberCerts:    {"k": known.Cert},
			tables.JWTSigningKeys: {"k": row(t, tables.JWTKey{Issuer: "i", PublicKey: cert.RawSubjectPublicKeyInfo})},
		})
		check := func(req *app.Request, policy app.Policy, want bool) {
			t.Helper()
			if _, err, _ := tryWith(t, &auth.Cache{}, tx, req, policy); (err == nil) != want {
				t.Errorf("key %d: want accepted %v, got %v", i, want, reasons(err))
			}
		}
		check(withBody(known.Misnamed), app.MemberCOSE(""), false)
		for j, signer := range all {
			check(withBody(signer.Message), app.MemberCOSE(""), i == j)
			check(withToken(signer.Token), app.JWT, i == j)
		}
	}
}
