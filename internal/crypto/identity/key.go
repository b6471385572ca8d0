package identity

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// rsaBits is the size of encryption keys.
const rsaBits = 2048

// The errors for PEM text.
var (
	ErrNoPEM   = errors.New("identity: no PEM block of the expected type")
	ErrKeyKind = errors.New("identity: unsupported key type")
)

// Types of PEM blocks.
const (
	pemCertificate = "CERTIFICATE"
	pemCSR         = "CERTIFICATE REQUEST"
	pemPublicKey   = "PUBLIC KEY"
	pemPKCS8       = "PRIVATE KEY"
	pemSEC1        = "EC PRIVATE KEY"
	pemECParams    = "EC PARAMETERS"
)

// NewKey returns a new signing key. The curve "" means Secp384r1.
func NewKey(c Curve) (*ecdsa.PrivateKey, error) {
	switch c {
	case Secp384r1, "":
		return ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	case Secp256r1:
		return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	default:
		return nil, fmt.Errorf("%w: curve %q", ErrKeyKind, c)
	}
}

// KeyPEM returns an ECDSA or RSA private key in PEM, as PKCS #8.
func KeyPEM(key crypto.PrivateKey) (string, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return "", fmt.Errorf("encode private key: %w", err)
	}
	return encode(pemPKCS8, der), nil
}

// ParseKeyPEM reads an ECDSA private key on P-256, P-384 or P-521, in PKCS #8 or SEC 1. In
// SEC 1, a block of parameters may come before the key, as openssl writes it.
func ParseKeyPEM(b []byte) (*ecdsa.PrivateKey, error) {
	block, rest := pem.Decode(b)
	if block != nil && block.Type == pemECParams {
		block, _ = pem.Decode(rest)
	}
	if block == nil {
		return nil, fmt.Errorf("private key: %w", ErrNoPEM)
	}
	switch block.Type {
	case pemSEC1:
		key, err := x509.ParseECPrivateKey(block.Bytes)
		if err != nil {
			return nil, errors.New("private key: not SEC 1")
		}
		return key, nil
	case pemPKCS8:
		key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
		if err != nil {
			return nil, errors.New("private key: not PKCS #8")
		}
		ec, ok := key.(*ecdsa.PrivateKey)
		if !ok {
			return nil, fmt.Errorf("private key: %w: %T", ErrKeyKind, key)
		}
		return ec, nil
	default:
		return nil, fmt.Errorf("private key: %w: found %q", ErrNoPEM, block.Type)
	}
}

// PublicKeyDER returns the key's SubjectPublicKeyInfo. It fails for types of keys that do
// not have this form.
func PublicKeyDER(pub crypto.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return nil, fmt.Errorf("encode public key: %w", err)
	}
	return der, nil
}

// PublicKeyPEM returns PublicKeyDER as PEM.
func PublicKeyPEM(pub crypto.PublicKey) (string, error) {
	der, err := PublicKeyDER(pub)
	if err != nil {
		return "", err
	}
	return encode(pemPublicKey, der), nil
}

// ParsePublicKeyPEM reads a public key: an *ecdsa.PublicKey, an *rsa.PublicKey or another
// type that crypto/x509 supports.
func ParsePublicKeyPEM(b []byte) (crypto.PublicKey, error) {
	der, err := decode(b, pemPublicKey)
	if err != nil {
		return nil, fmt.Errorf("public key: %w", err)
	}
	pub, err := x509.ParsePKIXPublicKey(der)
	if err != nil {
		return nil, fmt.Errorf("public key: %w", err)
	}
	return pub, nil
}

// CertPEM returns a DER certificate as PEM, in lines of 64 characters, like openssl.
func CertPEM(der []byte) string { return encode(pemCertificate, der) }

// ParseCertPEM reads the first certificate of a PEM text. It must be the first block of the
// text. For a file that a person has saved, use textfile.Certificate, which accepts more encodings.
func ParseCertPEM(b []byte) (*x509.Certificate, error) {
	der, err := decode(b, pemCertificate)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("certificate: %w", err)
	}
	return cert, nil
}

// CertsDER returns the contents of all certificate blocks in a PEM text, and does not parse them.
func CertsDER(b []byte) [][]byte {
	var certs [][]byte
	for block, rest := pem.Decode(b); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == pemCertificate {
			certs = append(certs, block.Bytes)
		}
	}
	return certs
}

// OnlyCerts returns the certificates of a PEM text, or "" if it has none. Call it before a bundle is
// published, because people keep private keys in the same file.
func OnlyCerts(b []byte) string {
	var out strings.Builder
	for _, der := range CertsDER(b) {
		out.WriteString(CertPEM(der))
	}
	return out.String()
}

func encode(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func decode(b []byte, kind string) ([]byte, error) {
	block, _ := pem.Decode(bytes.TrimSpace(b))
	if block == nil {
		return nil, ErrNoPEM
	}
	if block.Type != kind {
		return nil, fmt.Errorf("%w: found %q, want %q", ErrNoPEM, block.Type, kind)
	}
	return block.Bytes, nil
}
