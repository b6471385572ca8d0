package preparedkeys

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	_ "embed" // for the file of keys
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"synod/internal/crypto/identity"
)

//go:embed public_test_keys.pem
var file []byte

// prepared has the keys of the file as PKCS #8. The first commonKeys belong to Common.
var prepared = decode(file)

const commonKeys = 16

func decode(text []byte) [][]byte {
	var keys [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		keys = append(keys, block.Bytes)
	}
	return keys
}

// A Supply hands out RSA-2048 keys, and each key only once. It is safe for concurrent use.
type Supply struct {
	mu   sync.Mutex
	left [][]byte // guarded by mu
}

var (
	common = &Supply{left: prepared[:commonKeys]}
	ofTest sync.Map // a *Supply for the name of each top-level test
)

// Common returns the one supply of the process whose keys are in no other supply.
func Common() *Supply { return common }

// NewSupply returns a supply with the same keys as each other new supply, and as the supply of each test.
func NewSupply() *Supply { return &Supply{left: prepared[commonKeys:]} }

// Of returns the supply of a test. Subtests get that of their top-level test, because they can use its parties.
func Of(t testing.TB) *Supply {
	name, _, _ := strings.Cut(t.Name(), "/")
	s, _ := ofTest.LoadOrStore(name, NewSupply())
	return s.(*Supply)
}

// Fork returns a supply of the keys that s has not yet handed out. It is for one of several
// continuations of a history, which never meet each other.
func (s *Supply) Fork() *Supply {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &Supply{left: s.left}
}

// take removes the next key from the supply. It returns nil if there is none.
func (s *Supply) take() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.left) == 0 {
		return nil
	}
	der := s.left[0]
	s.left = s.left[1:]
	return der
}

// Next replaces identity.NewNodeEncryptionKey: it returns a key, and its public key in PEM.
func (s *Supply) Next() (*rsa.PrivateKey, string, error) {
	der := s.take()
	if der == nil {
		return identity.NewNodeEncryptionKey()
	}
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, "", fmt.Errorf("read a prepared key: %w", err)
	}
	key, ok := parsed.(*rsa.PrivateKey)
	if !ok {
		return nil, "", fmt.Errorf("a prepared key is a %T, not an RSA key", parsed)
	}
	publicPEM, err := identity.PublicKeyPEM(&key.PublicKey)
	return key, publicPEM, err
}

// NextPEM replaces identity.NewEncryptionKey: it returns a key and its public key, both in PEM.
func (s *Supply) NextPEM() (keyPEM, publicPEM string, err error) {
	key, publicPEM, err := s.Next()
	if err != nil {
		return "", "", err
	}
	keyPEM, err = identity.KeyPEM(key)
	return keyPEM, publicPEM, err
}

// Contains reports whether a public key belongs to one of the prepared keys.
func Contains(public *rsa.PublicKey) bool {
	// A private key in PKCS #8 has its modulus in it.
	return slices.ContainsFunc(prepared, func(der []byte) bool { return bytes.Contains(der, public.N.Bytes()) })
}
