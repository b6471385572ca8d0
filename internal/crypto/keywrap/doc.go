// Package keywrap encrypts keys with other keys. It supports AES key wrap with padding (RFC
// 5649), RSA-OAEP with SHA-256, and their combination in the layout of PKCS #11
// (CKM_RSA_AES_KEY_WRAP), and AES key wrap without padding (RFC 3394). CCF: src/crypto/key_wrap.cpp.
//
// The package does not read PEM. It does not use a library, because tink's accepts only
// keys of 16 bytes or more, and RFC 5649 allows any length from 1.
//
// The error for a changed wrapped key does not say which part was wrong. The package starts
// no goroutine, and its functions are safe for concurrent use.
//
// Reading order: kwp.go, kw.go, oaep.go.
package keywrap
