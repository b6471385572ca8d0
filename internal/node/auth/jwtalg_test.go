package auth_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"synod/app"
	"synod/internal/lab/testkit"
	"synod/internal/node/auth"
	"synod/internal/store/tables"
)

func TestTokenNeedsAKeyForItsAlgorithm(t *testing.T) {
	var signers []struct {
		Key    []byte            `json:"key"`
		Tokens map[string]string `json:"tokens"`
	}
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile("testdata/algorithms.json")), &signers))
	if len(signers) != 2 || len(signers[0].Tokens) != 6 {
		t.Fatalf("got %v, want an RSA key with six tokens, and an Ed25519 key", signers)
	}
	for i, signer := range signers {
		for alg, token := range signer.Tokens {
			cache := &auth.Cache{} // a token that has passed must fail once the row of its key changes
			check := func(token string, key []byte, allowed string, want bool) {
				t.Helper()
				tx := newTx(t, map[string]map[string]string{tables.JWTSigningKeys: {"k": row(t, tables.JWTKey{Issuer: "i", PublicKey: key, Alg: allowed})}})
				_, err, _ := tryWith(t, cache, tx, withToken(token), app.JWT)
				if (err == nil) != want {
					t.Errorf("%s with a key for %q: got %v, want accepted %v", alg, allowed, err, want)
				}
			}
			check(token, signer.Key, tables.AnyAlg, true)
			for _, allowed := range []string{"", "RS384", "RS512", "PS256", "PS384", "PS512"} {
				check(token, signer.Key, allowed, alg == "EdDSA" || alg == "RS256" || alg == allowed) // 0.5.0 accepted RS256 with any RSA key
			}
			check(token, signers[1-i].Key, tables.AnyAlg, false)
			parts := strings.Split(token, ".")
			parts[1] = b64([]byte(`{"iss":"i","exp":9999999998}`))
			check(strings.Join(parts, "."), signer.Key, tables.AnyAlg, false)
		}
	}
}
