package jwk

import (
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"

	"synod/internal/crypto/k256"
)

// RSABitsMax is the maximum size of an RSA modulus, in bits. Computations with larger keys
// take seconds.
const RSABitsMax = 8192

// derMax bounds the DER of one key, in bytes; the largest RSA key has about 4.7 KB.
const derMax = 8 << 10

var (
	errNotPEM = errors.New("PEM constructed with non-PEM data")
	errParse  = errors.New("could not parse PEM")
	errRSA    = errors.New("invalid RSA key")
)

// ReadPublic reads the first public key of PEM text; other blocks are skipped.
// It returns *ecdsa.PublicKey, *k256.PublicKey, *rsa.PublicKey, ed25519.PublicKey or
// *ecdh.PublicKey.
func ReadPublic(text string) (crypto.PublicKey, error) {
	return read(text, func(b *pem.Block) (any, error) {
		switch b.Type {
		case "PUBLIC KEY":
			if key, ok := k256.ParsePublic(b.Bytes); ok {
				return key, nil
			}
			return x509.ParsePKIXPublicKey(b.Bytes)
		case "RSA PUBLIC KEY":
			return x509.ParsePKCS1PublicKey(b.Bytes)
		default:
			return nil, nil
		}
	})
}

// ReadPrivate reads the first private key of PEM text, in PKCS #8 or in the
// older forms of EC and RSA keys; other blocks are skipped, and encrypted keys
// are refused. It returns *ecdsa.PrivateKey, *k256.PrivateKey, *rsa.PrivateKey,
// ed25519.PrivateKey or *ecdh.PrivateKey.
func ReadPrivate(text string) (crypto.PrivateKey, error) {
	return read(text, func(b *pem.Block) (any, error) {
		if key, ok := k256.ParsePrivate(b.Bytes); ok && strings.HasSuffix(b.Type, "PRIVATE KEY") {
			return key, nil
		}
		switch b.Type {
		case "PRIVATE KEY":
			return x509.ParsePKCS8PrivateKey(b.Bytes)
		case "EC PRIVATE KEY":
			return x509.ParseECPrivateKey(b.Bytes)
		case "RSA PRIVATE KEY":
			return x509.ParsePKCS1PrivateKey(b.Bytes)
		default:
			return nil, nil
		}
	})
}

// ReadRSAPublic does the same as ReadPublic, for RSA keys only. As in CCF, all faults of a
// block have the same error.
func ReadRSAPublic(text string) (*rsa.PublicKey, error) {
	key, err := ReadPublic(text)
	if errors.Is(err, errNotPEM) {
		return nil, err
	}
	if k, ok := key.(*rsa.PublicKey); ok {
		return k, nil
	}
	return nil, errRSA
}

// ReadRSAPrivate does the same as ReadPrivate, for RSA keys only.
func ReadRSAPrivate(text string) (*rsa.PrivateKey, error) {
	key, err := ReadPrivate(text)
	if err != nil {
		return nil, err
	}
	if k, ok := key.(*rsa.PrivateKey); ok {
		return k, nil
	}
	return nil, errRSA
}

// read tries the blocks of text until parse knows one.
func read(text string, parse func(*pem.Block) (any, error)) (any, error) {
	if !strings.Contains(text, "-----BEGIN") {
		return nil, errNotPEM
	}
	for rest := []byte(text); ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return nil, errParse
		}
		if len(block.Bytes) > derMax {
			return nil, errParse
		}
		key, err := parse(block)
		switch {
		case err != nil:
			return nil, errParse
		case key == nil:
			continue
		case modulusBits(key) > RSABitsMax:
			return nil, errRSA
		}
		return key, nil
	}
}

// modulusBits is the length of an RSA key's modulus, 0 for other keys.
func modulusBits(key any) int {
	switch k := key.(type) {
	case *rsa.PublicKey:
		return k.N.BitLen()
	case *rsa.PrivateKey:
		return k.N.BitLen()
	default:
		return 0
	}
}

// WritePublic returns a public key in PEM.
func WritePublic(key crypto.PublicKey) (string, error) {
	if k, ok := key.(*k256.PublicKey); ok {
		return encoder("PUBLIC KEY")(k.DER())
	}
	return encoder("PUBLIC KEY")(x509.MarshalPKIXPublicKey(key))
}

// WritePrivate returns a private key in PEM, as PKCS #8 without encryption.
func WritePrivate(key crypto.PrivateKey) (string, error) {
	if k, ok := key.(*k256.PrivateKey); ok {
		return encoder("PRIVATE KEY")(k.DER())
	}
	return encoder("PRIVATE KEY")(x509.MarshalPKCS8PrivateKey(key))
}

// encoder returns a function that puts marshalled DER into a PEM block.
func encoder(label string) func([]byte, error) (string, error) {
	return func(der []byte, err error) (string, error) {
		if err != nil {
			return "", err
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})), nil
	}
}
