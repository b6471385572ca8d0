package harness

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"synod/internal/lab/testkit"
)

// Issuer is the name of the issuer of each Token.
const Issuer = "https://issuer.example"

var issuerKey = sync.OnceValue(func() *rsa.PrivateKey { return testkit.Must(rsa.GenerateKey(rand.Reader, 2048)) })

// IssuerKeys returns the JSON Web Key Set of Issuer.
func IssuerKeys() map[string]any {
	modulus := base64.RawURLEncoding.EncodeToString(issuerKey().N.Bytes())
	return map[string]any{"keys": []any{map[string]string{"kty": "RSA", "kid": "1", "e": "AQAB", "n": modulus}}}
}

// IssuerFile writes the file for a sandbox's flag --jwt-issuer, and returns its name.
func IssuerFile(t testing.TB) string {
	t.Helper()
	return WriteJSON(t, filepath.Join(t.TempDir(), "issuer.json"), map[string]any{"issuer": Issuer, "jwks": IssuerKeys()})
}

// Token returns a JSON Web Token of Issuer that is valid for an hour, with further claims.
func Token(t testing.TB, claims map[string]any) string {
	t.Helper()
	all := map[string]any{"iss": Issuer, "nbf": 1, "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(all, claims)
	payload, err := json.Marshal(all)
	testkit.NoError(t, err)
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode(payload)
	digest := sha256.Sum256([]byte(signed))
	signature, err := rsa.SignPKCS1v15(nil, issuerKey(), crypto.SHA256, digest[:])
	testkit.NoError(t, err)
	return signed + "." + encode(signature)
}
