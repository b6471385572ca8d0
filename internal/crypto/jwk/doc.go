// Package jwk converts keys between PEM and JSON Web Keys (RFC 7517, 7518, 8037), in the
// forms that CCF's scripts use. It supports P-256, P-384, P-521, secp256k1, RSA, Ed25519
// and X25519. PEM is PKCS #8 and SubjectPublicKeyInfo, byte for byte like OpenSSL's.
//
// The package does not sign. Sources: CCF: src/crypto/openssl/key_pair.cpp,
// rsa_key_pair.cpp, eddsa_key_pair.cpp, include/ccf/crypto/jwk.h. Error texts are also from
// there, but never contain keys.
//
// Input is untrusted: its size is limited, points must be on their curve, and a private key
// must match its public key.
//
// The package starts no goroutine, and its functions are safe for concurrent use.
//
// Reading order: pem.go, export.go, import.go.
package jwk
