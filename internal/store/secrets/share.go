package secrets

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
)

// The field and layout of shares (CCF: src/crypto/sharing.h).
const (
	prime     = 1<<31 - 1
	limbs     = 10
	ShareSize = 4 * (limbs + 1) // bytes
)

// ErrShares means that the shares do not restore a key.
var ErrShares = errors.New("the recovery shares do not restore a key")

// Share is a point on the polynomials that hide a wrapping key. The share with x = 0 is the
// whole key, as recovery owners have it.
type Share struct {
	x uint32
	y [limbs]uint32

	former formerShare // replaces y, if it is not zero
}

// Bytes returns the 44-byte form: x and the limbs, little-endian. A share of CCF before 4.0.9
// keeps its own form.
func (s Share) Bytes() []byte {
	if s.isFormer() {
		return s.former[:]
	}
	b := binary.LittleEndian.AppendUint32(make([]byte, 0, ShareSize), s.x)
	for _, y := range s.y {
		b = binary.LittleEndian.AppendUint32(b, y)
	}
	return b
}

// Format hides the share from every verb of package fmt.
func (s Share) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue hides the share.
func (s Share) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText hides the share, and so does its JSON.
func (s Share) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// IsFull reports whether the share is the whole key.
func (s Share) IsFull() bool { return s.x == 0 }

func (s Share) isFormer() bool { return s.former != formerShare{} }

// ParseShare reads the 44-byte form, or the 113 bytes of CCF before 4.0.9. The error wraps ErrShares.
func ParseShare(b []byte) (Share, error) {
	if len(b) == formerSize && b[0] != 0 {
		return Share{x: uint32(b[0]), former: formerShare(b)}, nil
	}
	if len(b) != ShareSize {
		return Share{}, fmt.Errorf("%w: a share has %d bytes, want %d", ErrShares, len(b), ShareSize)
	}
	s := Share{x: binary.LittleEndian.Uint32(b)}
	for i := range s.y {
		if s.y[i] = binary.LittleEndian.Uint32(b[4*(i+1):]); s.y[i] >= prime {
			return Share{}, fmt.Errorf("%w: a limb is out of range", ErrShares)
		}
	}
	return s, nil
}

// WrappingKey is a new key that encrypts one ledger secret, and is split into shares.
type WrappingKey struct {
	Full   Share
	Shares []Share // x = 1, 2, …
	secret *Secret

	// wrapped is the encrypted secret, and box the result. The key must not encrypt
	// anything else, because its initialisation vector is always zero.
	wrapped *Secret
	box     []byte
}

// NewWrappingKeyOn returns a key that is split into count shares. Any threshold of them restore it.
// 1 <= threshold <= count. All shares say whether they are from hardware, and name the service whose
// key has a fingerprint, unless that is empty; see mark.go.
func NewWrappingKeyOn(hardware bool, service string, threshold, count int) (*WrappingKey, error) {
	if threshold < 1 || threshold > count {
		return nil, fmt.Errorf("cannot split a key into %d shares with threshold %d", count, threshold)
	}
	w := &WrappingKey{Shares: make([]Share, count)}
	for i := range w.Shares {
		w.Shares[i].x = uint32(i + 1)
	}
	constant := marks(hardware, service)
	for limb := range limbs {
		coefficients := make([]uint64, threshold)
		for i := range coefficients {
			coefficients[i] = randomElement()
		}
		mark, isMarked := constant[limb]
		if isMarked {
			coefficients = []uint64{uint64(mark)}
		}
		w.Full.y[limb] = uint32(coefficients[0]) //nolint:gosec // an element of the field has 31 bits
		for i := range w.Shares {
			w.Shares[i].y[limb] = evaluate(coefficients, uint64(w.Shares[i].x))
		}
	}
	var err error
	w.secret, err = wrappingSecret(w.Full)
	return w, err
}

func randomElement() uint64 {
	var b [8]byte
	for {
		_, _ = rand.Read(b[:]) // never fails
		if e := binary.LittleEndian.Uint64(b[:]) & prime; e != prime {
			return e
		}
	}
}

func evaluate(coefficients []uint64, x uint64) uint32 {
	var y uint64
	for i := len(coefficients) - 1; i >= 0; i-- {
		y = (y*x + coefficients[i]) % prime
	}
	return uint32(y)
}

// wrappingSecret derives the wrapping key with HKDF-SHA256. As in CCF, the limbs are both
// the key and the info (CCF: src/crypto/sharing.cpp).
func wrappingSecret(full Share) (*Secret, error) {
	material := full.Bytes()[4:]
	key, err := hkdf.Key(sha256.New, material, nil, string(material), Size)
	if err != nil {
		return nil, fmt.Errorf("derive the wrapping key: %w", err)
	}
	return SecretFrom([Size]byte(key)), nil
}

// Wrap encrypts a ledger secret. The result is the tag, an initialisation vector of zeros,
// and the ciphertext. The key can encrypt one secret only: Wrap panics for a second one.
func (w *WrappingKey) Wrap(s *Secret) []byte {
	switch {
	case w.wrapped == nil:
		w.wrapped, w.box = s, w.secret.encrypt([IVSize]byte{}, s.raw[:])
	case !w.wrapped.Equal(s):
		panic("secrets: a wrapping key is used for a second secret")
	}
	return slices.Clone(w.box)
}

// Format hides the key from every verb of package fmt.
func (w *WrappingKey) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue hides the key.
func (w *WrappingKey) LogValue() slog.Value { return slog.StringValue(redacted) }

// Combine restores the full share from at least threshold shares, or from one full share.
// It ignores further shares. The error wraps ErrShares.
func Combine(shares []Share, threshold int) (Share, error) {
	for _, s := range shares {
		if s.IsFull() {
			return s, nil
		}
	}
	if len(shares) < threshold || threshold < 1 {
		return Share{}, fmt.Errorf("%w: %d of %d", ErrShares, len(shares), threshold)
	}
	shares = shares[:threshold]
	for i, s := range shares {
		for _, o := range shares[:i] {
			if o.x%prime == s.x%prime {
				return Share{}, fmt.Errorf("%w: a share occurs twice", ErrShares)
			}
		}
	}
	return interpolate(shares, 0), nil
}

// interpolate returns the point at x of the polynomials through shares. The shares must
// have different values of x.
func interpolate(shares []Share, x uint32) Share {
	if shares[0].isFormer() {
		return Share{x: x, former: formerAt(shares, byte(x))} //nolint:gosec // shares of this form have an x of one byte
	}
	out := Share{x: x}
	at := uint64(x) % prime
	for i, s := range shares {
		over, under := uint64(1), uint64(1)
		for j, o := range shares {
			if i != j {
				ox := uint64(o.x) % prime
				over = over * ((at + prime - ox) % prime) % prime
				under = under * ((uint64(s.x)%prime + prime - ox) % prime) % prime
			}
		}
		lambda := over * inverse(under) % prime
		for limb := range limbs {
			out.y[limb] = uint32((uint64(out.y[limb]) + lambda*uint64(s.y[limb])) % prime)
		}
	}
	return out
}

// inverse returns a^(p-2) mod p.
func inverse(a uint64) uint64 {
	result := uint64(1)
	for e := uint64(prime - 2); e > 0; e >>= 1 {
		if e&1 == 1 {
			result = result * a % prime
		}
		a = a * a % prime
	}
	return result
}

// UnwrapWith decrypts a ledger secret that WrappingKey.Wrap encrypted, with the full share.
// The error wraps ErrShares or ErrAuthentication.
func UnwrapWith(full Share, wrapped []byte) (*Secret, error) {
	if full.isFormer() {
		return full.former.unwrap(wrapped)
	}
	key, err := wrappingSecret(full)
	if err != nil {
		return nil, err
	}
	return key.Unwrap(wrapped)
}
