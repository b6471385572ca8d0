package auth

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"math/big"

	"synod/internal/store/tables"
)

// rsaBitsMax is the maximum size of an RSA key that signs tokens, in bits. Larger keys need
// too much time.
const rsaBitsMax = 16384

// DefaultRSA is the algorithm that each RSA key verifies, whatever its row names. CCF and Synod up to 0.5.0 know no other
// and ignore a key's alg, so an issuer that mislabels its key would lock its users out at an upgrade.
const DefaultRSA = "RS256"

type scheme int

const (
	schemePKCS1 scheme = iota + 1
	schemePSS
	schemeECDSA
	schemeEd25519
)

// tokenAlgorithms has the algorithms that tokens may name (RFC 7518 §3, RFC 8037). The managed server accepts the same.
var tokenAlgorithms = map[string]struct {
	scheme scheme
	hash   crypto.Hash
	curve  elliptic.Curve
}{
	"RS256": {schemePKCS1, crypto.SHA256, nil},
	"RS384": {schemePKCS1, crypto.SHA384, nil},
	"RS512": {schemePKCS1, crypto.SHA512, nil},
	"PS256": {schemePSS, crypto.SHA256, nil},
	"PS384": {schemePSS, crypto.SHA384, nil},
	"PS512": {schemePSS, crypto.SHA512, nil},
	"ES256": {schemeECDSA, crypto.SHA256, elliptic.P256()},
	"ES384": {schemeECDSA, crypto.SHA384, elliptic.P384()},
	"ES512": {schemeECDSA, crypto.SHA512, elliptic.P521()},
	"EdDSA": {scheme: schemeEd25519},
}

// IsRSA reports whether tokens may name an algorithm, and it needs an RSA key.
func IsRSA(alg string) bool {
	s := tokenAlgorithms[alg].scheme
	return s == schemePKCS1 || s == schemePSS
}

// mayVerify reports whether the row of a key allows an algorithm. Only an RSA key fits more than one.
func mayVerify(key tables.JWTKey, alg string) bool {
	return !IsRSA(alg) || alg == DefaultRSA || key.Alg == alg || key.Alg == tables.AnyAlg
}

// verify checks the signature. The algorithm must match the type of the key, so that a token cannot choose it.
func (t *token) verify(spki []byte) bool {
	key, err := x509.ParsePKIXPublicKey(spki)
	if err != nil {
		return false
	}
	alg := tokenAlgorithms[t.alg]
	if alg.scheme == schemeEd25519 {
		key, ok := key.(ed25519.PublicKey)
		return ok && ed25519.Verify(key, []byte(t.signed), t.signature)
	}
	h := alg.hash.New()
	h.Write([]byte(t.signed))
	digest := h.Sum(nil)
	switch key := key.(type) {
	case *rsa.PublicKey:
		if key.N.BitLen() > rsaBitsMax {
			return false
		}
		if alg.scheme == schemePSS {
			return rsa.VerifyPSS(key, alg.hash, digest, t.signature, &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash}) == nil
		}
		return alg.scheme == schemePKCS1 && rsa.VerifyPKCS1v15(key, alg.hash, digest, t.signature) == nil
	case *ecdsa.PublicKey:
		size := (key.Params().BitSize + 7) / 8
		if key.Curve != alg.curve || len(t.signature) != 2*size {
			return false
		}
		r, s := new(big.Int).SetBytes(t.signature[:size]), new(big.Int).SetBytes(t.signature[size:])
		return ecdsa.Verify(key, digest, r, s)
	default:
		return false
	}
}
