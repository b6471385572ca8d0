package k256

import (
	"errors"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
)

// Name is the name of the curve in scripts and in JSON Web Keys (RFC 8812).
const Name = "secp256k1"

// Size is the length of a coordinate and of a private key, in bytes.
const Size = 32

// PublicKey is a point on the curve.
type PublicKey struct{ key *secp256k1.PublicKey }

// PrivateKey is a number from 1 to below the order of the curve.
type PrivateKey struct{ key *secp256k1.PrivateKey }

// GenerateKey returns a random key.
func GenerateKey() (*PrivateKey, error) {
	key, err := secp256k1.GeneratePrivateKey()
	if err != nil {
		return nil, err
	}
	return &PrivateKey{key}, nil
}

// NewPublicKey reads a point (SEC 1 §2.3.3). It fails if the point is not on the curve.
func NewPublicKey(point []byte) (*PublicKey, error) {
	key, err := secp256k1.ParsePubKey(point)
	if err != nil {
		return nil, errors.New("the point is not on the curve")
	}
	return &PublicKey{key}, nil
}

// NewPrivateKey reads a big-endian number. It fails if the number is out of range.
func NewPrivateKey(d []byte) (*PrivateKey, error) {
	var n secp256k1.ModNScalar
	if len(d) > Size || n.SetByteSlice(d) || n.IsZero() {
		return nil, errors.New("the private key is not in the range of the curve")
	}
	return &PrivateKey{secp256k1.NewPrivateKey(&n)}, nil
}

// Bytes returns the uncompressed point: 4, x, y.
func (k *PublicKey) Bytes() []byte { return k.key.SerializeUncompressed() }

// Bytes returns the number in Size bytes.
func (k *PrivateKey) Bytes() []byte { return k.key.Serialize() }

// Public returns the public key.
func (k *PrivateKey) Public() *PublicKey { return &PublicKey{k.key.PubKey()} }

// Sign returns r and s, each in Size bytes (IEEE P1363).
func (k *PrivateKey) Sign(digest []byte) []byte {
	return ecdsa.SignCompact(k.key, digest, false)[1:] // without the code for key recovery
}

// Verify reports whether sig, in the form of Sign, is a signature of digest.
func (k *PublicKey) Verify(digest, sig []byte) bool {
	var r, s secp256k1.ModNScalar
	if len(sig) != 2*Size || r.SetByteSlice(sig[:Size]) || s.SetByteSlice(sig[Size:]) {
		return false
	}
	return ecdsa.NewSignature(&r, &s).Verify(digest, k.key)
}
