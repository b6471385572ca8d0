package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"synod"
)

// Sizes in a sealed entry, in bytes (CCF: src/crypto/symmetric_key.h).
const (
	Size    = 32 // size of a secret
	TagSize = 16
	IVSize  = 12
)

// snapshotBit marks the IV of a snapshot, in its last byte.
const snapshotBit = 0x80

// viewMax is the largest view that fits into an initialisation vector.
const viewMax = 1<<31 - 1

// redacted is printed instead of every secret.
const redacted = "[redacted]"

// ErrAuthentication means that encrypted bytes were changed, or encrypted with another
// secret.
var ErrAuthentication = errors.New("sealed data does not authenticate")

// Secret is one ledger secret (CCF: src/node/ledger_secret.h). It is safe for concurrent
// use.
type Secret struct {
	raw  [Size]byte
	aead cipher.AEAD
	mac  *keyedMAC // keyed with the commit secret

	// ivs reuses *[IVSize]byte, because arguments of aead are always allocated.
	ivs sync.Pool
}

// NewSecret returns a random secret.
func NewSecret() (*Secret, error) {
	var raw [Size]byte
	if _, err := rand.Read(raw[:]); err != nil {
		return nil, fmt.Errorf("make a ledger secret: %w", err)
	}
	return SecretFrom(raw), nil
}

// SecretFrom returns the secret with these raw bytes.
func SecretFrom(raw [Size]byte) *Secret {
	block, err := aes.NewCipher(raw[:])
	if err != nil {
		panic(err) // the key size is right
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(err) // the block size is right
	}
	s := &Secret{raw: raw, aead: aead}
	s.ivs.New = func() any { return new([IVSize]byte) }
	s.mac = newMAC(newMAC(raw).sum([]byte(commitLabel)))
	return s
}

// Bytes returns the raw bytes.
func (s *Secret) Bytes() [Size]byte { return s.raw }

// Equal reports whether both secrets are the same. It takes constant time.
func (s *Secret) Equal(other *Secret) bool {
	return subtle.ConstantTimeCompare(s.raw[:], other.raw[:]) == 1
}

// Format hides the secret from every verb of package fmt.
func (s *Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue hides the secret.
func (s *Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText hides the secret, and so does its JSON.
func (s *Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// IV returns the initialisation vector of the entry at id, or of the snapshot at its seqno
// (CCF: src/node/encryptor.h): u64 seqno ‖ u32 view, little-endian. For a snapshot, the
// view is 0 and the top bit is set. The view must fit into 31 bits.
func IV(id synod.TxID, snapshot bool) [IVSize]byte {
	if id.View > viewMax {
		panic(fmt.Sprintf("secrets: view %d does not fit an IV", id.View))
	}
	var iv [IVSize]byte
	binary.LittleEndian.PutUint64(iv[:], uint64(id.SeqNo))
	if snapshot {
		iv[IVSize-1] = snapshotBit
		return iv
	}
	binary.LittleEndian.PutUint32(iv[8:], uint32(id.View))
	return iv
}

// SealInPlace encrypts text in place and returns the tag. text must have TagSize bytes of
// spare capacity, which are overwritten. Then the function does not allocate memory. An iv
// must never be used twice with the same secret.
func (s *Secret) SealInPlace(iv [IVSize]byte, text, aad []byte) (tag [TagSize]byte) {
	nonce := s.ivs.Get().(*[IVSize]byte)
	*nonce = iv
	sealed := s.aead.Seal(text[:0], nonce[:], text, aad)
	s.ivs.Put(nonce)
	copy(text, sealed[:len(text)]) // the same memory, if the capacity was sufficient
	copy(tag[:], sealed[len(text):])
	return tag
}

// Open decrypts ciphertext and checks its tag. The error is ErrAuthentication.
func (s *Secret) Open(iv [IVSize]byte, tag [TagSize]byte, ciphertext, aad []byte) ([]byte, error) {
	joined := make([]byte, 0, len(ciphertext)+TagSize)
	joined = append(append(joined, ciphertext...), tag[:]...)
	nonce := s.ivs.Get().(*[IVSize]byte)
	*nonce = iv
	text, err := s.aead.Open(joined[:0], nonce[:], joined, aad)
	s.ivs.Put(nonce)
	if err != nil {
		return nil, ErrAuthentication
	}
	return text, nil
}
