package portal

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
)

func newSeal(key [32]byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// sealed encrypts a value that a browser keeps for the server. Only unseal with the same use opens it.
func (p *Portal) sealed(use string, v any) string {
	plain, err := json.Marshal(v)
	if err != nil {
		panic(err) // texts and times
	}
	return base64.RawURLEncoding.EncodeToString(p.seal.Seal(nil, nil, plain, []byte(use))) //nolint:gosec // this AEAD makes a random nonce itself
}

// unseal reads a result of sealed into v, and reports whether it is one.
func (p *Portal) unseal(use, text string, v any) bool {
	b, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil {
		return false
	}
	plain, err := p.seal.Open(nil, nil, b, []byte(use))
	return err == nil && json.Unmarshal(plain, v) == nil
}
