package bench

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"time"
)

// issuer makes tokens.
type issuer struct {
	url string
	key *rsa.PrivateKey
	all []map[string]any // its public keys, the newest last
}

// rotate gives the issuer a new key.
func (i *issuer) rotate() (err error) {
	if i.key, err = rsa.GenerateKey(rand.Reader, 2048); err == nil {
		i.all = append(i.all, map[string]any{
			"kty": "RSA", "kid": strconv.Itoa(len(i.all) + 1), "e": "AQAB", "n": base64.RawURLEncoding.EncodeToString(i.key.N.Bytes()),
		})
	}
	return err
}

// bearer returns a header line with a new token under the newest key.
func (i *issuer) bearer(subject int) (string, error) {
	encode := base64.RawURLEncoding.EncodeToString
	text := encode(fmt.Appendf(nil, `{"alg":"RS256","kid":"%d"}`, len(i.all))) + "." +
		encode(fmt.Appendf(nil, `{"iss":%q,"sub":"%d","nbf":1,"exp":%d}`, i.url, subject, time.Now().Add(24*time.Hour).Unix()))
	digest := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(nil, i.key, crypto.SHA256, digest[:])
	return "authorization: Bearer " + text + "." + encode(signature), err
}
