// Package k256 has keys and ECDSA signatures on the curve secp256k1, which the standard
// library lacks. It is for scripts that were written for CCF 4 and 5. No node, member or user
// can have such a key: computations on this curve do not run in constant time.
//
// DER is byte for byte like OpenSSL's. The package starts no goroutine, and its functions are
// safe for concurrent use.
//
// Reading order: key.go, der.go.
package k256
